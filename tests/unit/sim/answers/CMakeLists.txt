quorate_tests(LIBS answers runner timeline nemesis judge simulated host)
target_include_directories(unit.sim.answers.mutations PRIVATE ${CMAKE_SOURCE_DIR}/sim/runner ${CMAKE_SOURCE_DIR}/sim)
