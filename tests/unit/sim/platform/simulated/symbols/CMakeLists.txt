quorate_tests(LIBS symbols SYMBOLS)
