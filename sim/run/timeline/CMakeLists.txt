quorate_module(timeline DEPS cluster journal platform load ctl LIBS http1 target database peer
    DIRS warm_up steps commands faults network members events clients apps calls settle)
