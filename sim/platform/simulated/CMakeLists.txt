quorate_module(simulated DEPS platform target LIBS host native polling rafthttp traffic scenario server)
