quorate_tests(LIBS runner timeline nemesis judge simulated host)
# These tests need the private headers of the module, to read and change a running scenario.
get_directory_property(targets BUILDSYSTEM_TARGETS)
foreach(target ${targets})
    target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR}/sim/run/runner ${CMAKE_SOURCE_DIR}/sim/run
                                                 ${CMAKE_SOURCE_DIR}/sim)
endforeach()
# The texts of today's messages are searched in the programs.
target_compile_definitions(unit.sim.run.runner.reworded PRIVATE
    QUORATED_BIN="$<TARGET_FILE:quorated>" QUORATECTL_BIN="$<TARGET_FILE:quoratectl>")
add_dependencies(unit.sim.run.runner.reworded quorated quoratectl)
set_property(TEST unit.sim.run.runner.fields APPEND PROPERTY LABELS release-only slow)
target_link_libraries(unit.sim.run.runner.starts PRIVATE server)
