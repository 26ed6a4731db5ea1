quorate_module(campaign DEPS runner scenario shipped resultdb outfile base LIBS manifest etcd_bugs)
