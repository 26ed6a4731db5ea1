quorate_module(rules DEPS base)
