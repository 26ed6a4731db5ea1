# Tests of the verdict itself. `./dev test --all` runs every case of tables.py, and CI a sample.
if(NOT QUORATE_NATIVE OR NOT PLAIN_BUILD)
    return()
endif()
add_executable(break_etcd break_etcd.c ${CMAKE_SOURCE_DIR}/tests/support/broken_etcd.c)
quorate_test_code(break_etcd support_code symbols)
quorate_test(cases slow COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/sabotage.py ${QUORATE} $<TARGET_FILE:break_etcd>)
quorate_python_tests(invariance.py slow ARGS $<TARGET_FILE:break_etcd>)
quorate_python_tests(app_traffic.py integration ARGS $<TARGET_FILE:break_etcd>)
