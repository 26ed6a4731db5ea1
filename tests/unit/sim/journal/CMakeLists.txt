quorate_tests(LIBS journal support_cluster ctl)
