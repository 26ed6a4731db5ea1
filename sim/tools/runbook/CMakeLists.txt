quorate_module(runbook DEPS inputs campaign figures LIBS output report)
