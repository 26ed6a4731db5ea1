quorate_module(workloads DEPS base)
