quorate_module(output DEPS conclusion diagnosis figures journal resultdb LIBS secrets history manifest responses runbook_check)
