quorate_module(suspects DEPS journal)
