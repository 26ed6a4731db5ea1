quorate_tests(LIBS resultdb PkgConfig::SQLITE)
# This test needs the private headers of the module, to make SQLite fail.
target_include_directories(unit.sim.output.resultdb.resultdb PRIVATE ${CMAKE_SOURCE_DIR}/sim/output/resultdb)
target_include_directories(unit.sim.output.resultdb.place PRIVATE ${CMAKE_SOURCE_DIR}/sim/output/resultdb)
