quorate_tests(LIBS polling)
