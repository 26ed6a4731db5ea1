quorate_module(simulated DEPS platform target LIBS host native polling scenario server)
