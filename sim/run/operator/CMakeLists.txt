quorate_module(operator DEPS timeline)
