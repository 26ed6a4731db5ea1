quorate_module(store_run DEPS timeline LIBS pb)
