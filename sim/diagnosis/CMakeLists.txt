quorate_module(diagnosis DEPS journal LIBS suspects rafthttp)
