quorate_tests(LIBS raft_model base SUPPORT member.c)
