# Tests `quorate wal` on directories that the server wrote.
quorate_test(command real COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${QUORATE} $<TARGET_FILE:quorated>
             $<TARGET_FILE:quoratectl> ${CMAKE_SOURCE_DIR}/tests/unit/core/storage/data)
