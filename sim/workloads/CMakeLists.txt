quorate_module(load DEPS rules client pb env base LIBS ctl peer)
