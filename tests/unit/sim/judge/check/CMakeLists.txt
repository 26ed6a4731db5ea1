quorate_tests(LIBS check env base SUPPORT trio.c)
target_link_options(unit.sim.judge.check.disagree PRIVATE LINKER:--wrap=box_check)
