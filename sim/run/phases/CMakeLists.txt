quorate_module(phases DEPS timeline LIBS pods)
