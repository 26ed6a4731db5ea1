quorate_module(survey DEPS campaign LIBS etcd_bugs)
