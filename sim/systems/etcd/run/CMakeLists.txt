quorate_module(etcd_run DEPS timeline LIBS etcd_api_run bolt membership)
