# Hundreds of test programs contain the whole product. mold links them several times as fast as the default linker.
find_program(MOLD mold)
if(MOLD)
    include(CheckLinkerFlag)
    check_linker_flag(C -fuse-ld=mold COMPILER_KNOWS_MOLD)
    add_link_options($<$<BOOL:${COMPILER_KNOWS_MOLD}>:-fuse-ld=mold>)
endif()

# The builds of tests/gate/variants.sh only compare trace hashes.
if(QUORATE_VARIANT)
    add_subdirectory(toy)
    return()
endif()

# What `./dev test` builds: everything except the programs with planted bugs, whose tests are all slow.
add_custom_target(quick_tests)
add_dependencies(quick_tests programs man_pages)

# Adds every folder with a CMakeLists.txt; each declares its own tests.
file(GLOB_RECURSE lists CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/CMakeLists.txt)
foreach(list ${lists})
    get_filename_component(folder ${list} DIRECTORY)
    add_subdirectory(${folder})
    get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
    if(targets AND NOT folder STREQUAL ${CMAKE_CURRENT_SOURCE_DIR}/broken)
        add_dependencies(quick_tests ${targets})
    endif()
endforeach()
