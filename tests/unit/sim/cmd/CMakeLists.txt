quorate_tests(LIBS rules base PkgConfig::SQLITE)
foreach(test annotate applications input run campaign replay report history installed help plan shrink first_version figures rules limits real_clusters)
    target_compile_definitions(unit.sim.cmd.${test} PRIVATE
        QUORATE_BIN="$<TARGET_FILE:quorate>" SCENARIOS="${CMAKE_SOURCE_DIR}/scenarios")
    add_dependencies(unit.sim.cmd.${test} quorate)
endforeach()
target_compile_definitions(unit.sim.cmd.first_version PRIVATE DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
target_compile_definitions(unit.sim.cmd.figures PRIVATE DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
target_sources(unit.sim.cmd.progress PRIVATE ${CMAKE_SOURCE_DIR}/sim/cmd/progress.c ${CMAKE_SOURCE_DIR}/sim/cmd/file.c)
target_include_directories(unit.sim.cmd.progress PRIVATE ${CMAKE_SOURCE_DIR}/sim/cmd)
target_link_libraries(unit.sim.cmd.progress PRIVATE runner)
add_dependencies(unit.sim.cmd.rules quorated quoratectl)
add_dependencies(unit.sim.cmd.real_clusters quorated quoratectl)
add_dependencies(unit.sim.cmd.limits quorated quoratectl)
# The sanitizers reserve more addresses than its `ulimit -v` allows.
set_property(TEST unit.sim.cmd.limits APPEND PROPERTY LABELS release-only)
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    set_tests_properties(unit.sim.cmd.applications PROPERTIES DISABLED ON) # its programs run in the simulator
endif()
