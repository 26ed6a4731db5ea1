quorate_module(suite DEPS inputs runbook LIBS output pages)
