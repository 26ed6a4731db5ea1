quorate_module(raft_model DEPS rafthttp rules base)
