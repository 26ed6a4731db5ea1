quorate_module(suite DEPS cause inputs runbook LIBS secrets output pages)
