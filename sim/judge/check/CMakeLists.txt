quorate_module(check DEPS env base)
