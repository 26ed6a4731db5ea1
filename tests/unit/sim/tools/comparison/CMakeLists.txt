quorate_tests(LIBS comparison runner)
