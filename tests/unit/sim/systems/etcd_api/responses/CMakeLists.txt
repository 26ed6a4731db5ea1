quorate_tests(LIBS responses runner timeline nemesis checkers systems etcd_bugs etcd_check simulated host)
target_include_directories(unit.sim.systems.etcd_api.responses.mutations PRIVATE ${CMAKE_SOURCE_DIR}/sim/run/runner ${CMAKE_SOURCE_DIR}/sim)
target_link_libraries(unit.sim.systems.etcd_api.responses.long_ranges PRIVATE model)
