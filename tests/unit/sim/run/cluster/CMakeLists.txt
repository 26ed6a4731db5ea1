quorate_tests(LIBS cluster systems simulated host)
