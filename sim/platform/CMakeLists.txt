quorate_module(platform DEPS engine fault env base)
