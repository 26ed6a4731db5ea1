# Runs of `quorate` with the etcd in PATH inside the simulator.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    return()
endif()
find_program(PYTHON3 python3 REQUIRED)
add_executable(counting_etcd counting_etcd.c)
set_target_properties(counting_etcd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(part Repeats Elections Commands Settings Causes Bugs Limits Faults Disks Searches)
    string(TOLOWER ${part} name)
    add_test(NAME unmodified.${name}
             COMMAND ${LOW_PRIORITY} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/runs.py $<TARGET_FILE:quorate>
                     $<TARGET_FILE:counting_etcd> ${part})
    set_tests_properties(unmodified.${name} PROPERTIES ${COMPUTES} LABELS release-only TIMEOUT 900)
endforeach()
set_property(TEST unmodified.searches APPEND PROPERTY LABELS slow)
