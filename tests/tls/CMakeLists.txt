# Scenarios with `tls`, on the etcd in PATH and on quorated.
find_program(PYTHON3 python3 REQUIRED)
set(runs ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/runs.py $<TARGET_FILE:quorate>)
add_test(NAME tls.real CONFIGURATIONS long COMMAND ${runs} Real)
set_tests_properties(tls.real PROPERTIES LABELS release-only TIMEOUT 400 COST 60)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    add_test(NAME tls.simulated COMMAND ${LOW_PRIORITY} ${runs} Simulated)
    set_tests_properties(tls.simulated PROPERTIES ${COMPUTES} LABELS release-only TIMEOUT 900)
endif()
