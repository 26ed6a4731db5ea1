quorate_module(etcd_api_check DEPS facts responses LIBS etcd_bugs bolt mvcc)
