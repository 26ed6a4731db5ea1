quorate_module(self_check DEPS scenario LIBS replay simulated)
