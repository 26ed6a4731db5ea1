quorate_module(simulated DEPS platform LIBS host scenario server)
