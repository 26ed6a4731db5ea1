quorate_module(invariants DEPS rafthttp rules env base)
