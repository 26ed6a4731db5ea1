quorate_tests(LIBS oracle)

# compares all changes of configurations with the model, not only a share of them
add_test(NAME oracle.model COMMAND ${LOW_PRIORITY} $<TARGET_FILE:unit.sim.judge.facts.oracle.model> all)
set_tests_properties(oracle.model PROPERTIES LABELS "release-only;slow" ${COMPUTES})
