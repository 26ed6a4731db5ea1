quorate_tests(LIBS support_run)
