quorate_fuzz(member_list fuzz_member_list.c LIBS plan base)
