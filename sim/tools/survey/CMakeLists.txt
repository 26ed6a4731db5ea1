quorate_module(survey DEPS campaign inputs LIBS etcd_bugs)
