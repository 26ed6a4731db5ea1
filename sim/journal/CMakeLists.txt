quorate_module(journal DEPS rules scenario oracle invariants load engine client pb env base)
