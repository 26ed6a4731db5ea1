# Checks the built libraries for calls and data that core must not have. Only in plain release builds, because
# sanitizers and coverage add symbols of their own.
if(NOT PLAIN_BUILD)
    return()
endif()
set(check ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/structure.py)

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
    # other module, a symbol is undefined.
    add_library(floor_${module} SHARED EXCLUDE_FROM_ALL floor.c)
    target_link_libraries(floor_${module} PRIVATE -Wl,--whole-archive $<TARGET_FILE:${module}>
                          -Wl,--no-whole-archive ${module})
    set_target_properties(floor_${module} PROPERTIES
        LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/floors)
    list(APPEND floors $<TARGET_FILE:floor_${module}>)
endforeach()

quorate_test(dependencies slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dependencies.sh ${floors})
quorate_test(symbols integration COMMAND ${check} symbols ${core_libraries})
quorate_test(writable quick COMMAND ${check} writable ${core_libraries})
quorate_test(twice integration COMMAND ${check} twice ${all_libraries})
quorate_test(generic quick COMMAND ${check} generic ${CMAKE_SOURCE_DIR})
quorate_test(portable quick COMMAND ${check} portable ${CMAKE_SOURCE_DIR})
quorate_test(code quick COMMAND ${check} code ${CMAKE_SOURCE_DIR})
quorate_test(self quick COMMAND ${check} self ${CMAKE_C_COMPILER})
quorate_test(jobs quick COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/jobs.py ${CMAKE_BINARY_DIR})
quorate_test(orphans quick COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_orphans.py)
quorate_test(pool quick COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/test_pool.py)
quorate_test(tidy_cache slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy_cache.sh)
quorate_test(new_code integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/new_code.sh)
