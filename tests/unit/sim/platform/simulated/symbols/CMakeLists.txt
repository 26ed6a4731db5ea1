quorate_tests(LIBS symbols)
