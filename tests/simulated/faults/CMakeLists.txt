# What each fault does, as programs on the machines see it.
if(NOT QUORATE_NATIVE)
    return()
endif()
add_executable(observer observer.c observer_disk.c observer_network.c)
guest_programs(observer)
target_compile_definitions(observer PRIVATE _GNU_SOURCE)
set_target_properties(observer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
quorate_python_tests(effects.py integration QUICK Coverage ARGS $<TARGET_FILE:observer>)
