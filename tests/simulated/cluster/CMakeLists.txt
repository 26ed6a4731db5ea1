# Tests of the real server in the simulator, with many seeds each.
quorate_tests(LIBS support_cluster ctl SUPPORT snapshots.c ${CMAKE_SOURCE_DIR}/tests/support/ledger.c
              INTEGRATION budgets compaction memory power_off snapshot snapshot_offers waiting)
# These tests send records in the name of members, or change the state of one, so they need private headers.
foreach(test hostile false_leader corruption)
    target_include_directories(simulated.cluster.${test} PRIVATE ${CMAKE_SOURCE_DIR}/core/peer ${CMAKE_SOURCE_DIR}/core/server)
endforeach()
quorate_python_tests(command_times.py quick)
