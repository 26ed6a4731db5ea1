quorate_module(etcd_api_run DEPS phases)
