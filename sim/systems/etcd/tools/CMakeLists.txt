quorate_module(etcd_tools DEPS timeline LIBS target peer)
