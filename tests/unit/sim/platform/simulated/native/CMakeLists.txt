if(NOT QUORATE_NATIVE)
    return()
endif()

add_compile_definitions(_GNU_SOURCE)
include_directories(. ${QUORATE_ARCH})
add_executable(native_guest guest.c guest_machine.c guest_loops.c guest_threads.c guest_sockets.c
               guest_processes.c ${QUORATE_ARCH}/guest_cpu.c)
add_executable(native_go_guest go_guest.c)
# As Go links a binary for arm64: at the lowest address, and here so large that no branch reaches past its end.
add_executable(native_large_go_guest go_guest.c)
target_compile_definitions(native_large_go_guest PRIVATE UNUSED_BYTES=200000000)
file(GLOB calls CONFIGURE_DEPENDS calls/*.c)
add_executable(native_calls ${calls})
add_library(native_guest_library MODULE guest_library.c)
add_library(native_unindexed_library MODULE guest_library.c)
guest_programs(native_guest native_go_guest native_large_go_guest native_calls native_guest_library
               native_unindexed_library)
# As musl-gcc links: with .eh_frame, but without its index.
set_target_properties(native_unindexed_library PROPERTIES LINK_OPTIONS "-Wl,--no-eh-frame-hdr")
set_target_properties(native_go_guest PROPERTIES LINK_OPTIONS "-pthread;-no-pie")
set(lowest_x86_64 0x400000)
set(lowest_arm64 0x10000)
set_target_properties(native_large_go_guest PROPERTIES
                      LINK_OPTIONS "-pthread;-no-pie;-Wl,-Ttext-segment=${lowest_${QUORATE_ARCH}}")
add_library(native_guests INTERFACE)
target_link_libraries(native_guests INTERFACE native)
target_compile_definitions(native_guests INTERFACE GUEST="$<TARGET_FILE:native_guest>"
                           GO_GUEST="$<TARGET_FILE:native_go_guest>" CALLS="$<TARGET_FILE:native_calls>"
                           LARGE_GO_GUEST="$<TARGET_FILE:native_large_go_guest>"
                           GUEST_LIBRARY="$<TARGET_FILE:native_guest_library>"
                           UNINDEXED_LIBRARY="$<TARGET_FILE:native_unindexed_library>")
add_dependencies(native_guests native_guest native_go_guest native_large_go_guest native_calls native_guest_library
                 native_unindexed_library)
quorate_tests(LIBS native_guests PkgConfig::SECCOMP SUPPORT native_fixture.c INTEGRATION loops processes)
