quorate_tests(LIBS plan runner LONG plan)
