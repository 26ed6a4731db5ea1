quorate_module(checkup DEPS campaign settings logs database figures LIBS etcd_bugs plan runner report rules)
