# Runs of `quorate` on real processes of quorated and of the etcd in PATH. They mostly wait.
find_program(PYTHON3 python3 REQUIRED)
foreach(part Commands Faults)
    string(TOLOWER ${part} name)
    add_test(NAME processes.${name} CONFIGURATIONS long
             COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/runs.py $<TARGET_FILE:quorate> ${part})
    set_tests_properties(processes.${name} PROPERTIES LABELS release-only TIMEOUT 400 COST 100)
endforeach()
