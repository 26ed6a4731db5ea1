# Builds copies of `quorate` whose members have a planted bug; bugs.py has the format. The changed files are written
# into the build tree, so the product needs no switch. The linker takes their functions instead of those in the libraries.

# Sets the variable `key` to the values of the lines "KEY: VALUE" of a bug's file.
function(read_field bug key)
    file(STRINGS ${bug} values REGEX "^${key}: ")
    list(TRANSFORM values REPLACE "^${key}: " "")
    list(REMOVE_DUPLICATES values)
    set(${key} "${values}" PARENT_SCOPE)
endfunction()

# Adds the program quorate_NAME, which is only built for the tests that need it.
function(plant name bug)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${bug})
    read_field(${bug} file)
    list(TRANSFORM file PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE originals)
    list(TRANSFORM file PREPEND ${CMAKE_CURRENT_BINARY_DIR}/${name}/ OUTPUT_VARIABLE copies)
    add_custom_command(OUTPUT ${copies} DEPENDS ${originals} ${bug} bugs.py VERBATIM
        COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/bugs.py ${bug} ${CMAKE_CURRENT_BINARY_DIR}/${name})
    add_executable(quorate_${name} EXCLUDE_FROM_ALL $<TARGET_OBJECTS:quorate> ${copies})
    foreach(path ${file})
        string(REGEX REPLACE "^[a-z]+/([^/]+)/.*" "\\1" module ${path})
        get_filename_component(folder ${CMAKE_SOURCE_DIR}/${path} DIRECTORY)
        set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/${name}/${path} PROPERTIES COMPILE_OPTIONS -w
            INCLUDE_DIRECTORIES "${folder};$<TARGET_PROPERTY:${module},INCLUDE_DIRECTORIES>")
    endforeach()
    target_link_libraries(quorate_${name} PRIVATE $<TARGET_PROPERTY:quorate,LINK_LIBRARIES>)
    set_target_properties(quorate_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

add_compile_definitions(BROKEN_BIN="${CMAKE_BINARY_DIR}/tests" SCENARIOS="${CMAKE_SOURCE_DIR}/scenarios")
quorate_tests(JOB slow LIBS rules base PkgConfig::SQLITE)
file(GLOB bugs CONFIGURE_DEPENDS bugs/output/*.bug)
foreach(bug ${bugs})
    get_filename_component(name ${bug} NAME_WE)
    plant(${name} ${bug})
    add_dependencies(planted.campaign quorate_${name})
endforeach()
add_dependencies(planted.page quorate_early)
add_dependencies(planted.stale quorate_stale)

if(NOT PLAIN_BUILD)
    return()
endif()
file(GLOB bugs CONFIGURE_DEPENDS bugs/regress/*.bug)
foreach(bug ${bugs})
    get_filename_component(name ${bug} NAME_WE)
    plant(${name} ${bug})
    quorate_test(regress.${name} slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/found.py ${bug} $<TARGET_FILE:quorate_${name}>)
endforeach()
plant(switched ${CMAKE_CURRENT_SOURCE_DIR}/bugs/switched/switched.bug)
quorate_test(switched slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/switched.py $<TARGET_FILE:quorate_switched>
             $<TARGET_FILE:quoratectl>)
# The correct program passes the scenarios that were written for planted bugs.
quorate_test(control integration COMMAND ${QUORATE} campaign ${CMAKE_CURRENT_SOURCE_DIR}/scenarios --seeds 1..10
             --jobs 1 --db ${CMAKE_CURRENT_BINARY_DIR}/control.db)
# `shrink` leaves a few readable calls of a random client's failure, and the correct program passes them.
quorate_test(shrunk slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrunk.py ${QUORATE}
             $<TARGET_FILE:quorate_txn_compares_creation>)
if(QUORATE_NATIVE)
    quorate_test(etcd slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_etcd.py ${QUORATE})
    quorate_test(coverage slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_coverage.py ${QUORATE})
endif()
foreach(name sites exclusions bugs)
    quorate_test(${name} quick COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
endforeach()
