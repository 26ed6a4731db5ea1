quorate_module(simulated DEPS platform target LIBS host native polling rafthttp scenario server)
