quorate_module(diagnosis DEPS journal LIBS rafthttp)
