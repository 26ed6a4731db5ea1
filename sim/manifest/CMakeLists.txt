quorate_module(manifest DEPS base LIBS secrets child outfile scenario)
