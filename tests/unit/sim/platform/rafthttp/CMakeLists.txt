quorate_tests(LIBS rafthttp)
