# The queries are part of the program: a report needs nothing from the source tree.
foreach(name not-done builds new-failures tolerated slower clean-since)
    string(REPLACE "-" "_" symbol query_${name})
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}.c)
    set(query ${CMAKE_SOURCE_DIR}/reports/queries/${name}.sql)
    set(embed ${CMAKE_SOURCE_DIR}/sim/output/resultdb/embed.cmake)
    add_custom_command(OUTPUT ${source}
        COMMAND ${CMAKE_COMMAND} -DIN=${query} -DOUT=${source} -DNAME=${symbol} -P ${embed}
        DEPENDS ${query} ${embed})
    list(APPEND queries ${source})
endforeach()
quorate_module(report DEPS base figures resultdb LIBS PkgConfig::SQLITE SOURCES ${queries})
