quorate_tests(LIBS load)
target_include_directories(unit.sim.run.load.zipf PRIVATE ${CMAKE_SOURCE_DIR}/sim/run/load)
