quorate_module(phases DEPS timeline)
