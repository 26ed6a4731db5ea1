quorate_module(platform DEPS engine fault rafthttp env base LIBS agent secrets)
