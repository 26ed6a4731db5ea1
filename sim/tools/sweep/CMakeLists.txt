quorate_module(sweep DEPS inputs replay)
