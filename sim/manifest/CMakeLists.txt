quorate_module(manifest DEPS base LIBS child outfile scenario)
