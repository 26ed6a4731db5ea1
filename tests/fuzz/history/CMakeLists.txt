quorate_fuzz(history fuzz_history.c LIBS clients base)
quorate_fuzz(recorded fuzz_recorded.c LIBS history base)
