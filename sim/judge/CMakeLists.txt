quorate_module(judge DEPS journal)
