quorate_tests(LIBS responses runner timeline nemesis checkers simulated host)
target_include_directories(unit.sim.judge.answers.mutations PRIVATE ${CMAKE_SOURCE_DIR}/sim/run/runner ${CMAKE_SOURCE_DIR}/sim)
target_link_libraries(unit.sim.judge.answers.long_ranges PRIVATE model)
target_include_directories(unit.sim.judge.answers.known_faults PRIVATE ${CMAKE_SOURCE_DIR}/sim/judge)
