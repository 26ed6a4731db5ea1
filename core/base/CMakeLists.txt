if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    quorate_module(base SOURCES cpu/x86_64/cpu.c)
else()
    quorate_module(base SOURCES cpu/portable.c)
    string(REPLACE aarch64 arm64 name ${CMAKE_SYSTEM_PROCESSOR})
    set_source_files_properties(cpu/portable.c PROPERTIES COMPILE_DEFINITIONS ARCH_NAME="${name}")
endif()
# The sanitized tests spend much of their time in xxHash.
set_source_files_properties(hash.c PROPERTIES COMPILE_OPTIONS $<$<AND:$<BOOL:${QUORATE_SANITIZE}>,$<CONFIG:Debug>>:-O2>)
