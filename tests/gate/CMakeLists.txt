# Checks the built libraries for calls and data that core must not have. Only in plain release builds, because
# sanitizers and coverage add symbols of their own.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR QUORATE_SANITIZE OR QUORATE_COVERAGE OR QUORATE_FUZZ)
    return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(gate ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/gate.py)

get_property(modules GLOBAL PROPERTY QUORATE_MODULES)
set(core_libraries)
set(all_libraries)
set(floors)
foreach(module ${modules})
    get_target_property(folder ${module} SOURCE_DIR)
    file(RELATIVE_PATH place ${CMAKE_SOURCE_DIR} ${folder})
    list(APPEND all_libraries $<TARGET_FILE:${module}>)
    if(place MATCHES "^core/" AND NOT place STREQUAL "core/uv")
        list(APPEND core_libraries $<TARGET_FILE:${module}>)
    endif()
    # Links each module completely with only the modules that it declares as dependencies. If it calls any
    # other module, a symbol is undefined and the build fails.
    add_library(floor_${module} SHARED floor.c)
    target_link_libraries(floor_${module} PRIVATE -Wl,--whole-archive $<TARGET_FILE:${module}>
                          -Wl,--no-whole-archive ${module})
    target_link_options(floor_${module} PRIVATE -Wl,--no-undefined)
    set_target_properties(floor_${module} PROPERTIES
        LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/floors)
endforeach()

add_test(NAME gate.symbols COMMAND ${gate} symbols ${core_libraries})
add_test(NAME gate.writable COMMAND ${gate} writable ${core_libraries})
add_test(NAME gate.twice COMMAND ${gate} twice ${all_libraries})
add_test(NAME gate.lint COMMAND ${gate} lint ${CMAKE_SOURCE_DIR})
add_test(NAME gate.warnings COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/warnings.sh ${CMAKE_SOURCE_DIR})
add_test(NAME gate.self COMMAND ${gate} self ${CMAKE_C_COMPILER})

# Builds everything with other compilers. The first build is slow, later ones are incremental.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT QUORATE_VARIANT)
    add_test(NAME gate.variants
             COMMAND ${LOW_PRIORITY} ${CMAKE_CURRENT_SOURCE_DIR}/variants.sh ${CMAKE_SOURCE_DIR}
                     ${CMAKE_BINARY_DIR}/variants ${CMAKE_BINARY_DIR}/bin $<TARGET_FILE:toy_hash>)
    set_tests_properties(gate.variants PROPERTIES LABELS "release-only;slow" TIMEOUT 3600 COST 1000
                         RESOURCE_GROUPS cores:2)
endif()
