quorate_module(service DEPS facts LIBS responses)
