quorate_tests(LIBS traffic engine)
