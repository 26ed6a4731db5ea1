# Fixtures and programs that several tests share. Each test links those that it needs.
add_library(support_cluster STATIC sim_cluster.c load_program.c)
target_link_libraries(support_cluster PUBLIC invariants host server client)
target_include_directories(support_cluster PUBLIC ${CMAKE_SOURCE_DIR}/tests)

# For told.h, which reads and changes a running scenario through private headers.
add_library(support_run INTERFACE)
target_link_libraries(support_run INTERFACE runner timeline nemesis checkers systems etcd_check simulated host)
target_include_directories(support_run INTERFACE ${CMAKE_SOURCE_DIR}/sim/run/runner ${CMAKE_SOURCE_DIR}/sim/run
                                                 ${CMAKE_SOURCE_DIR}/sim)

# Guest programs link it too, so it gets no sanitizers.
add_library(support_code STATIC EXCLUDE_FROM_ALL ${QUORATE_ARCH}/machine_code.c)
target_include_directories(support_code PUBLIC ${CMAKE_SOURCE_DIR}/tests)
guest_programs(support_code)

# The `main` of the fuzz targets in builds without libFuzzer.
add_library(support_fuzz_driver OBJECT ../fuzz/driver.c)
target_link_libraries(support_fuzz_driver PRIVATE base)
