quorate_module(expect DEPS facts figures LIBS clients)
