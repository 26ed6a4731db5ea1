quorate_module(campaign DEPS messages runner scenario shipped resultdb outfile base LIBS manifest etcd_bugs secrets)
