quorate_tests(LIBS disk SUPPORT disk_fixture.c)
