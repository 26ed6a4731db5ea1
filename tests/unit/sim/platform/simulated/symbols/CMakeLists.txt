quorate_tests(LIBS isa symbols SYMBOLS)
