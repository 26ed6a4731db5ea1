quorate_module(history DEPS base)
