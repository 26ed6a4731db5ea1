quorate_module(journal DEPS scenario oracle check load engine client pb env base)
