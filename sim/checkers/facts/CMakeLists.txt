quorate_module(facts DEPS journal)
