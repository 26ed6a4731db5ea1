quorate_module(systemd_unit DEPS base)
