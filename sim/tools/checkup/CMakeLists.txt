quorate_module(checkup DEPS campaign settings database figures LIBS etcd_bugs plan runner report rules)
