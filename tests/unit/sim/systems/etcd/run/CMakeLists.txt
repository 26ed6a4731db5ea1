quorate_tests(LIBS etcd_run etcd_bugs etcd_check systems facts responses model)
target_include_directories(unit.sim.systems.etcd.run.stuck_function PRIVATE ${CMAKE_SOURCE_DIR}/sim/systems/etcd/run
                           ../bugs ../../etcd_api/responses)
