quorate_module(output DEPS diagnosis figures journal resultdb LIBS secrets history manifest runbook_check)
