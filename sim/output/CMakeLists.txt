quorate_module(output DEPS journal store)
