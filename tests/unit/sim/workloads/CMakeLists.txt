quorate_tests(LIBS load)
target_include_directories(unit.sim.workloads.zipf PRIVATE ${CMAKE_SOURCE_DIR}/sim/workloads)
