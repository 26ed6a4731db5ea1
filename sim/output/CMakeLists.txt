quorate_module(output DEPS figures journal resultdb suspects)
