# Looking into a stored run, and runs that are forked from a checkpoint.
if(NOT QUORATE_NATIVE)
    return()
endif()
add_executable(ticker_pie ticker.c)
add_executable(ticker_fixed ticker.c)
guest_programs(ticker_pie ticker_fixed)
set_target_properties(ticker_pie ticker_fixed PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_compile_options(ticker_pie PRIVATE -g2 -Og -fpie)
target_link_options(ticker_pie PRIVATE -pie)
target_compile_options(ticker_fixed PRIVATE -g2 -Og)
target_link_options(ticker_fixed PRIVATE -no-pie)
quorate_python_tests(inspection.py quick INTEGRATION Debug Files
                     ARGS $<TARGET_FILE:ticker_pie> $<TARGET_FILE:ticker_fixed>)

quorate_python_tests(origins.py integration QUICK Etcd)
quorate_python_tests(instance_pages.py integration)
quorate_python_tests(recordings.py quick INTEGRATION Etcd Verdicts)

add_executable(sharer sharer.c)
guest_programs(sharer)
set_target_properties(sharer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
quorate_python_tests(forks.py integration QUICK Groups SLOW Etcd ARGS $<TARGET_FILE:sharer>)
