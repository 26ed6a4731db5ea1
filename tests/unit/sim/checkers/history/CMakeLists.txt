quorate_tests(LIBS clients base SEPARATE disagree)
target_link_options(unit.sim.checkers.history.disagree PRIVATE LINKER:--wrap=value_search_check)
quorate_test(etcd_reports integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/etcd_reports.py ${QUORATE})
