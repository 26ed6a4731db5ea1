# Runs the same test cases with both implementations of env. The cases only use env/env.h and world.h.
file(GLOB cases CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cases_*.c)
add_library(env_suite STATIC suite.c program.c disk_steps.c ${cases})
target_link_libraries(env_suite PUBLIC env PkgConfig::CMOCKA)
target_include_directories(env_suite PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_options(env_suite PRIVATE -Wno-missing-prototypes)

# Each test_NAME.c implements world.h.
add_executable(env_sim test_sim.c)
quorate_test_code(env_sim env_suite host)
quorate_test(sim quick SANITIZED COMMAND $<TARGET_FILE:env_sim>)

add_executable(env_uv test_uv.c)
quorate_test_code(env_uv env_suite uv_world)
target_compile_definitions(env_uv PRIVATE _GNU_SOURCE)
quorate_test(uv real SANITIZED COMMAND $<TARGET_FILE:env_uv>)
quorate_test(tls real SANITIZED COMMAND $<TARGET_FILE:env_uv> tls)
