# The final audit on the etcd in PATH, unchanged and with one function broken.
if(QUORATE_NATIVE)
    quorate_tests(LIBS support_run support_code symbols SUPPORT ${CMAKE_SOURCE_DIR}/tests/support/broken_etcd.c
                  INTEGRATION exemptions other_clients state SLOW broken rules
                  UNSANITIZED broken exemptions other_clients rules state)
endif()
