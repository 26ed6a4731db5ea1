# embed(FILE SYMBOL): makes the file a part of the program, so that a report needs nothing from the source tree.
function(embed file symbol)
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${symbol}.c)
    set(script ${CMAKE_SOURCE_DIR}/sim/output/resultdb/embed.cmake)
    add_custom_command(OUTPUT ${source}
        COMMAND ${CMAKE_COMMAND} -DIN=${file} -DOUT=${source} -DNAME=${symbol} -P ${script}
        DEPENDS ${file} ${script})
    set(embedded ${embedded} ${source} PARENT_SCOPE)
endfunction()

foreach(name still-open reached not-done builds new-failures tolerated slower clean-since)
    string(MAKE_C_IDENTIFIER query_${name} symbol)
    embed(${CMAKE_SOURCE_DIR}/reports/queries/${name}.sql ${symbol})
endforeach()
embed(${CMAKE_CURRENT_SOURCE_DIR}/night.sql query_night)
foreach(name page.html items.js drawing.js controls.js)
    string(MAKE_C_IDENTIFIER timeline_${name} symbol)
    embed(${CMAKE_CURRENT_SOURCE_DIR}/timeline/${name} ${symbol})
endforeach()
quorate_module(report DEPS base figures resultdb LIBS PkgConfig::SQLITE SOURCES ${embedded})
