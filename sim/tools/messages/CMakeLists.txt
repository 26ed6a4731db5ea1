quorate_module(messages DEPS outfile base LIBS shipped)
