quorate_module(recorded DEPS base)
