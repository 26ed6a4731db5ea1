quorate_module(cluster DEPS scenario oracle check platform engine membership ctl env base)
