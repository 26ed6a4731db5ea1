quorate_module(operator DEPS timeline LIBS child)
