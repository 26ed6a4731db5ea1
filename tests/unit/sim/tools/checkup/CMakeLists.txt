quorate_tests(LIBS etcd_bugs checkup)
