quorate_module(isa DEPS base)
