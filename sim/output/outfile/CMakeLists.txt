quorate_module(outfile DEPS base LIBS secrets)
