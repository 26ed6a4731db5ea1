# Builds copies of `quorate` whose members have a planted bug: one line of core/raft is replaced in a copy of
# its file in the build tree, so the product needs no switch for it. The linker takes the functions of the
# copied file instead of those in the library.
# Adds the program quorate_NAME, in which the functions of `copies` replace those of core/MODULE.
function(quorate_with name module copies)
    add_executable(quorate_${name} $<TARGET_OBJECTS:quorate> ${copies})
    target_include_directories(quorate_${name} PRIVATE $<TARGET_PROPERTY:${module},INCLUDE_DIRECTORIES>)
    target_link_libraries(quorate_${name} PRIVATE $<TARGET_PROPERTY:quorate,LINK_LIBRARIES>)
    set_target_properties(quorate_${name} PROPERTIES
        RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
endfunction()

function(broken name file find replace)
    set(copy ${CMAKE_CURRENT_BINARY_DIR}/${name}/${file})
    set(original ${CMAKE_SOURCE_DIR}/core/raft/${file})
    add_custom_command(OUTPUT ${copy}
        COMMAND ${CMAKE_COMMAND} -DIN=${original} -DOUT=${copy} "-DFIND=${find}"
                "-DREPLACE=${replace}" -P ${CMAKE_CURRENT_SOURCE_DIR}/patch.cmake
        DEPENDS ${original} ${CMAKE_CURRENT_SOURCE_DIR}/patch.cmake VERBATIM)
    quorate_with(${name} raft ${copy})
    add_dependencies(broken.campaign quorate_${name})
endfunction()

quorate_tests(LIBS rules base PkgConfig::SQLITE)
foreach(test campaign page stale)
    target_compile_definitions(broken.${test} PRIVATE
        BROKEN_BIN="${CMAKE_BINARY_DIR}/tests" SCENARIOS="${CMAKE_SOURCE_DIR}/scenarios")
    set_property(TEST broken.${test} APPEND PROPERTY LABELS slow)
endforeach()
broken(early replicate.c "return peer->match;" "return peer->id != 0 ? r->durable : 0;")
broken(stubborn tick.c "r->config.check_quorum && !has_active_quorum(r)"
       "!has_active_quorum(r) && r->quorum_due_ns < 0")
broken(crashing tick.c "PROBE(\"raft.quorum_lost\")" "__builtin_trap()")
broken(stale reads.c "ready && (is_alone(r) || has_lease(r))" "ready && r->term > 0")
broken(moody tick.c "r->now_ns + r->config.heartbeat_ns"
       "r->now_ns + r->config.heartbeat_ns - \
       (int64_t)(((uintptr_t)r ^ (uintptr_t)__builtin_frame_address(0)) / 16 % 1000)")
add_dependencies(broken.page quorate_early)
add_dependencies(broken.stale quorate_stale)

# Known bugs of other implementations and careless mistakes, which random tests must find. Only in the release
# build.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR QUORATE_SANITIZE OR QUORATE_COVERAGE OR QUORATE_VARIANT)
    return()
endif()
include(planted.cmake)
# The correct program passes the scenarios that were written for planted bugs.
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.yaml)
add_test(NAME broken.control COMMAND ${LOW_PRIORITY} $<TARGET_FILE:quorate> campaign ${scenarios} --seeds 1..10
         --jobs 1 --db ${CMAKE_CURRENT_BINARY_DIR}/control.db)
foreach(name ${PLANTED})
    set(module ${PLANTED_${name}_MODULE})
    set(from ${CMAKE_SOURCE_DIR}/core/${module})
    set(copies ${PLANTED_${name}_FILES})
    list(TRANSFORM copies PREPEND ${CMAKE_CURRENT_BINARY_DIR}/planted/${name}/)
    set(originals ${PLANTED_${name}_FILES})
    list(TRANSFORM originals PREPEND ${from}/)
    add_custom_command(OUTPUT ${copies}
        COMMAND ${CMAKE_COMMAND} -DNAME=${name} -DFROM=${from}
                -DTO=${CMAKE_CURRENT_BINARY_DIR}/planted/${name}
                -P ${CMAKE_CURRENT_SOURCE_DIR}/planted.cmake
        DEPENDS ${originals} ${CMAKE_CURRENT_SOURCE_DIR}/planted.cmake VERBATIM)
    quorate_with(${name} ${module} "${copies}")
    add_test(NAME broken.planted.${name} COMMAND ${LOW_PRIORITY} $<TARGET_FILE:quorate_${name}> campaign
             ${CMAKE_SOURCE_DIR}/${PLANTED_${name}_SCENARIO} --seeds 1..${PLANTED_${name}_SEEDS} --jobs 1
             --max-failures 1 --db ${CMAKE_CURRENT_BINARY_DIR}/planted/${name}/runs.db)
    string(REPLACE "," "|" rules "${PLANTED_${name}_RULES}")
    set_tests_properties(broken.planted.${name} PROPERTIES PASS_REGULAR_EXPRESSION "  1  (unsafe|stalled|aborted)  (${rules})")
    set_tests_properties(broken.planted.${name} PROPERTIES LABELS "release-only;slow" TIMEOUT 300 ${COMPUTES})
endforeach()
# `shrink` leaves a few readable calls of a random client's failure, and the correct program passes them.
add_test(NAME broken.shrunk COMMAND ${LOW_PRIORITY} ${CMAKE_CURRENT_SOURCE_DIR}/shrunk.py
         $<TARGET_FILE:quorate> $<TARGET_FILE:quorate_txn_compares_creation>)
set_tests_properties(broken.shrunk PROPERTIES LABELS "release-only;slow" TIMEOUT 300 ${COMPUTES})
