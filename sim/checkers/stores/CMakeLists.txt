quorate_module(stores DEPS facts LIBS history pb)
