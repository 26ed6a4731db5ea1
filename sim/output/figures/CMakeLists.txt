quorate_module(figures DEPS journal answers)
