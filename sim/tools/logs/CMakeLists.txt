quorate_module(logs DEPS messages base)
