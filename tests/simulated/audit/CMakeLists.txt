# The final audit on the etcd in PATH, unchanged and with one function broken.
if(QUORATE_NATIVE)
    quorate_tests(LIBS support_run support_code symbols manifest SUPPORT ${CMAKE_SOURCE_DIR}/tests/support/broken_etcd.c
                  INTEGRATION default_flags exemptions leaving_members other_clients pods runbooks state upgrades
                  SLOW broken rules
                  UNSANITIZED broken default_flags exemptions leaving_members other_clients rules runbooks state
                              upgrades)
endif()
