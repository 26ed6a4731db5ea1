quorate_module(store_run DEPS phases LIBS pb store_check)
