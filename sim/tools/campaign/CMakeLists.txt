quorate_module(campaign DEPS runner scenario store base)
