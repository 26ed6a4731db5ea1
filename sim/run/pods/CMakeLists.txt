quorate_module(pods DEPS timeline manifest LIBS target)
