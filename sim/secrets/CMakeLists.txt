quorate_module(secrets DEPS base)
