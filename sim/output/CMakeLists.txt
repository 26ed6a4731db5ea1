quorate_module(output DEPS diagnosis figures journal resultdb LIBS history manifest runbook_check)
