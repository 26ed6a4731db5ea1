quorate_module(polling DEPS engine env base LIBS client peer membership)
