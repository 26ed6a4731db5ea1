quorate_module(logs DEPS base)
