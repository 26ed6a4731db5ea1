quorate_module(clients DEPS history base LIBS answers)
