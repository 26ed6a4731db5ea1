quorate_tests(LIBS cluster simulated host)
