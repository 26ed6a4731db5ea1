quorate_tests(LIBS bolt)
