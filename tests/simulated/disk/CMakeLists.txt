# The real server on simulated disks with faults. The tests do not know the format of the log.
quorate_tests(LIBS support_cluster ctl SLOW random SUPPORT ${CMAKE_SOURCE_DIR}/tests/support/ledger.c)
if(QUORATE_NATIVE)
    quorate_python_tests(mounted.py quick SLOW Guarantees)
endif()
