quorate_module(runbook DEPS inputs campaign figures LIBS secrets output report)
