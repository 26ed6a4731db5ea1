quorate_module(pages DEPS clients journal messages LIBS etcd_bugs report responses)
