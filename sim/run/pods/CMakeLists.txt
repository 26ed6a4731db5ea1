quorate_module(pods DEPS timeline LIBS target)
