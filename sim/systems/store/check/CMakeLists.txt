quorate_module(store_check DEPS facts LIBS history pb)
