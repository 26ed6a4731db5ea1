quorate_tests(LIBS server)
# These tests need the private headers of the module.
foreach(test backlog config discovery kvs snapshot_pace snapshot_wire)
    target_include_directories(unit.core.server.${test} PRIVATE ${CMAKE_SOURCE_DIR}/core/server)
endforeach()
