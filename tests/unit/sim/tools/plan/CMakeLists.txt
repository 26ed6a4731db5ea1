quorate_tests(LIBS plan runner INTEGRATION plan)
