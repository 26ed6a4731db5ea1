quorate_module(base)
# The sanitized tests spend much of their time in xxHash.
set_source_files_properties(hash.c PROPERTIES COMPILE_OPTIONS $<$<AND:$<BOOL:${QUORATE_SANITIZE}>,$<CONFIG:Debug>>:-O2>)
