quorate_tests(JOB integration LIBS manifest scenario)
