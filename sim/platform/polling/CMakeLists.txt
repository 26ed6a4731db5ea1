quorate_module(polling DEPS rafthttp engine env base LIBS client peer)
