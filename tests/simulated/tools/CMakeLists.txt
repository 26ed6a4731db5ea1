# etcdctl, the gRPC proxy and the gateway beside the etcd in PATH: unchanged, broken, and with forged calls.
if(QUORATE_NATIVE)
    quorate_tests(LIBS support_run symbols SUPPORT ${CMAKE_SOURCE_DIR}/tests/support/broken_etcd.c
                  SLOW binaries UNSANITIZED binaries)
    target_include_directories(simulated.tools.forged PRIVATE ${CMAKE_SOURCE_DIR}/sim/checkers)
endif()
