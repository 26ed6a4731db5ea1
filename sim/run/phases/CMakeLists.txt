quorate_module(phases DEPS timeline LIBS hosts pods)
