quorate_tests(LIBS shrink)
