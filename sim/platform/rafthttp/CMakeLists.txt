quorate_module(rafthttp DEPS base fault)
