quorate_module(fault DEPS base)
