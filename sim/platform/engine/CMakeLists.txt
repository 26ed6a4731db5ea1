quorate_module(engine DEPS base)
