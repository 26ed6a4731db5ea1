# The real server on simulated disks with faults. The tests do not know the format of the log.
quorate_tests(LIBS support_cluster ctl INTEGRATION each_request SLOW random
              SUPPORT ${CMAKE_SOURCE_DIR}/tests/support/ledger.c)
if(QUORATE_NATIVE)
    quorate_python_tests(mounted.py quick EXTENDED Guarantees)
endif()
