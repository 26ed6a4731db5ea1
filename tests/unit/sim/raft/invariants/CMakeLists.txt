quorate_tests(LIBS invariants env base SUPPORT trio.c)
