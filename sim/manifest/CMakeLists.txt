quorate_module(manifest DEPS base LIBS scenario)
