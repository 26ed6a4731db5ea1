quorate_fuzz(recorded fuzz_recorded.c LIBS recorded base)
