# The schema is part of the program: a results file needs nothing beside it.
set(schema ${CMAKE_CURRENT_BINARY_DIR}/schema.c)
add_custom_command(OUTPUT ${schema}
    COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_SOURCE_DIR}/reports/schema.sql -DOUT=${schema}
            -DNAME=resultdb_schema -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
    DEPENDS ${CMAKE_SOURCE_DIR}/reports/schema.sql ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake)
quorate_module(resultdb DEPS rules scenario shipped base SOURCES ${schema}
               LIBS secrets PkgConfig::SQLITE http1 PkgConfig::NGHTTP2 PkgConfig::PROTOBUF_C PkgConfig::JSON_C
                    PkgConfig::YAML PkgConfig::NETTLE)
