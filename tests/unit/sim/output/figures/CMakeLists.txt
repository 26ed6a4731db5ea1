quorate_tests(LIBS figures)
