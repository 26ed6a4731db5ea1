quorate_tests(LIBS plan runner)
