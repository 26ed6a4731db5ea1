quorate_module(http DEPS base)
