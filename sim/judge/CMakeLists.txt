quorate_module(judge DEPS answers journal)
