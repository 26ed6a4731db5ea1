# Runs all scenarios as regression tests: `share` the first seed, and `whole` as many as are needed to reach every
# rare branch.
set(run ${CMAKE_CURRENT_SOURCE_DIR}/run ${QUORATE} ${CMAKE_BINARY_DIR}/campaign)
quorate_test(share integration COMMAND ${run} share)
quorate_test(whole slow CORES 2 COMMAND ${run})
quorate_test(released extended CORES 2 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released ${QUORATE})
quorate_test(one_verdict integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/one_verdict.py ${QUORATE} Sample)
quorate_test(one_verdict_of_all extended COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/one_verdict.py ${QUORATE} BuiltIn)
quorate_test(one_verdict_on_etcd extended COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/one_verdict.py ${QUORATE} Etcd)
quorate_test(key_pairs extended COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/key_pairs.py ${QUORATE})
foreach(name examples language time_limit)
    quorate_test(${name} integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py ${QUORATE})
endforeach()
