quorate_module(model DEPS pb base)
