quorate_module(native DEPS host LIBS agent child filesystem isa rafthttp secrets symbols stub tls PkgConfig::SECCOMP SOURCES image.S)
if(QUORATE_NATIVE)
    set(stub_file ${CMAKE_CURRENT_BINARY_DIR}/../stub/quorate-stub)
    set_source_files_properties(image.S PROPERTIES
        COMPILE_DEFINITIONS STUB_FILE="${stub_file}" OBJECT_DEPENDS ${stub_file})
    add_dependencies(native quorate-stub)
endif()
