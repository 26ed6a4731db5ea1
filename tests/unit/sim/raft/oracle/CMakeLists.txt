quorate_tests(LIBS oracle INTEGRATION model SEPARATE model)

# compares all changes of configurations with the model, not only a share of them
quorate_test(whole_model slow COMMAND $<TARGET_FILE:unit.sim.raft.oracle.model> all)
