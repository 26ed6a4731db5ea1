quorate_module(replay DEPS inputs runner LIBS etcd_bugs manifest responses simulated target)
