quorate_module(campaign DEPS runner scenario shipped resultdb base LIBS etcd_bugs)
