quorate_module(hosts DEPS timeline LIBS operator target)
