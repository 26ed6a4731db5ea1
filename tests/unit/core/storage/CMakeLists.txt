quorate_tests(LIBS storage raft host env base SUPPORT flat_disk.c INTEGRATION segment_life snapshot_life)
# These tests need the private headers of the module.
foreach(test entries format rot segment_life segment_name segments place snapshot snapshot_boot snapshot_life)
    target_include_directories(unit.core.storage.${test} PRIVATE ${CMAKE_SOURCE_DIR}/core/storage)
endforeach()
target_compile_definitions(unit.core.storage.segments
                           PRIVATE STORAGE_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
