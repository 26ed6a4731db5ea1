quorate_module(quorated_check DEPS facts)
