quorate_module(oracle DEPS fault base)
