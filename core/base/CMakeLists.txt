quorate_module(base)
# Every byte of a run passes through xxHash, which is several times slower unless its functions are inlined.
set_source_files_properties(hash.c PROPERTIES COMPILE_OPTIONS $<$<BOOL:${QUORATE_SANITIZE}>:-O2>)
