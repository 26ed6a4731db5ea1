quorate_module(wal DEPS messages storage raft)
