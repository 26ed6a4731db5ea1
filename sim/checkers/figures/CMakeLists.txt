quorate_module(figures DEPS journal responses LIBS facts)
