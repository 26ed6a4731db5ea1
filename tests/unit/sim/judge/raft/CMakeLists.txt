quorate_tests(LIBS check env base SUPPORT trio.c)
