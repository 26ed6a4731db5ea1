quorate_tests(LIBS clients base)
target_link_options(unit.sim.judge.history.disagree PRIVATE LINKER:--wrap=box_check)
add_test(NAME history.etcd_reports COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/etcd_reports.py $<TARGET_FILE:quorate>)
set_tests_properties(history.etcd_reports PROPERTIES LABELS release-only)
