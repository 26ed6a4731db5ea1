quorate_tests(LIBS resultdb PkgConfig::SQLITE)
# This test needs the private headers of the module, to make SQLite fail.
target_include_directories(unit.sim.output.store.store PRIVATE ${CMAKE_SOURCE_DIR}/sim/output/store)
target_include_directories(unit.sim.output.store.place PRIVATE ${CMAKE_SOURCE_DIR}/sim/output/store)
