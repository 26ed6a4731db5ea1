# The random membership test is a program that runs a range of seeds, without cmocka, and is split into parts
# that run at the same time. tests/broken links its object files with members that have a planted bug.
add_library(story_churn OBJECT build.c follow.c clients.c operate.c faults.c settle.c run.c
                               test_churn.c)
target_link_libraries(story_churn PUBLIC cluster simulated host load)
target_include_directories(story_churn PRIVATE ${CMAKE_SOURCE_DIR}/tests)
add_executable(story.churn)
target_link_libraries(story.churn PRIVATE story_churn)
set_target_properties(story.churn PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(shard 1 2 3 4)
    add_test(NAME story.churn.${shard} COMMAND ${LOW_PRIORITY} $<TARGET_FILE:story.churn> --shard ${shard}/4
             WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(story.churn.${shard} PROPERTIES TIMEOUT 7200 ${COMPUTES})
endforeach()
