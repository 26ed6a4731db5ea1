quorate_module(checkers DEPS expect service)
