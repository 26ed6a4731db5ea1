quorate_module(disk DEPS engine fault env base)
