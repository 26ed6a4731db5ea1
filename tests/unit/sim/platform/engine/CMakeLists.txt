quorate_tests(LIBS engine)
