quorate_module(each_call DEPS campaign LIBS output report outfile resultdb)
