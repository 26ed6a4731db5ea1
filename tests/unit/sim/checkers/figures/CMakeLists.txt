quorate_tests(LIBS figures systems)
