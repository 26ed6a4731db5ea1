quorate_module(etcd_bugs DEPS facts responses)
