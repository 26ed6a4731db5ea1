quorate_module(journal DEPS client pb env base)
