quorate_module(history_check DEPS history journal messages LIBS clients pages)
