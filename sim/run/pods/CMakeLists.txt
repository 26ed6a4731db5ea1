quorate_module(pods DEPS timeline LIBS manifest target)
