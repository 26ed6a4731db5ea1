quorate_tests(LIBS rules)
