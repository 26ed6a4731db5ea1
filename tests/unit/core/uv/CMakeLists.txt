quorate_tests(LIBS uv_world REAL addresses hostile process tls tls_sessions SEPARATE addresses process)
# These tests need private headers.
foreach(test link_frame services tls_sessions)
    target_include_directories(unit.core.uv.${test} PRIVATE ${CMAKE_SOURCE_DIR}/core/uv)
endforeach()
foreach(test addresses link_frame hostile notify open_files process sharing file_systems tls tls_sessions)
    target_compile_definitions(unit.core.uv.${test} PRIVATE _GNU_SOURCE)
endforeach()
