quorate_module(etcd_check DEPS journal LIBS facts responses service)
