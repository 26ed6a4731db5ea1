quorate_module(quorated_run DEPS timeline LIBS etcd_api_run)
