quorate_module(explain DEPS logs messages scenario LIBS campaign checkup)
