quorate_module(journal DEPS rules scenario oracle check load engine client pb env base)
