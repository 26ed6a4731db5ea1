quorate_module(clients DEPS history base LIBS responses)
