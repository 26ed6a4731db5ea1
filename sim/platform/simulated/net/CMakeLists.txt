quorate_module(net DEPS engine fault env base)
