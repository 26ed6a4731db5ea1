quorate_module(etcd_check DEPS journal LIBS etcd_bugs facts responses service)
