# Many test programs contain the whole product. mold links them several times as fast as the default linker.
find_program(MOLD mold)
if(MOLD)
    include(CheckLinkerFlag)
    check_linker_flag(C -fuse-ld=mold COMPILER_KNOWS_MOLD)
    add_link_options($<$<BOOL:${COMPILER_KNOWS_MOLD}>:-fuse-ld=mold>)
endif()
# A build ID is a hash of the whole program, which takes time to compute.
add_link_options(LINKER:--build-id=none)

find_program(PYTHON3 python3 REQUIRED)
# The python3 in PATH may be a script of a version manager, which takes longer than many a test.
execute_process(COMMAND ${PYTHON3} -c "import sys; print(sys.executable, end='')" OUTPUT_VARIABLE PYTHON3
                COMMAND_ERROR_IS_FATAL ANY)
set(QUORATE $<TARGET_FILE:quorate>)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT (QUORATE_SANITIZE OR QUORATE_COVERAGE OR QUORATE_FUZZ))
    set(PLAIN_BUILD ON)
endif()
include(declare.cmake)

# The builds of variants.sh only compare trace hashes.
if(QUORATE_VARIANT)
    add_subdirectory(simulated/determinism)
    return()
endif()

# Adds every folder with a CMakeLists.txt; each declares its own tests.
file(GLOB_RECURSE lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${lists})
    get_filename_component(folder ${list} DIRECTORY)
    add_subdirectory(${folder})
endforeach()

# A line "NAME JOB TARGET..." for each test, so that `./dev test` builds only what it runs.
get_property(tests GLOBAL PROPERTY QUORATE_TESTS)
file(WRITE ${CMAKE_BINARY_DIR}/tests.txt "${tests}")
