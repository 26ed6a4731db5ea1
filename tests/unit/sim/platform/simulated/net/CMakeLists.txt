quorate_tests(LIBS net SUPPORT net_fixture.c)
