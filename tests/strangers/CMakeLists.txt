# Plays drawn scenarios. With another range of seeds the same script plays any number.
find_program(PYTHON3 python3 REQUIRED)
add_test(NAME strangers CONFIGURATIONS long
         COMMAND ${LOW_PRIORITY} ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/run.py $<TARGET_FILE:quorate>
                 $<TARGET_FILE:quoratectl> 1..300 ${CMAKE_CURRENT_BINARY_DIR}/left)
set_tests_properties(strangers PROPERTIES LABELS "release-only;slow" TIMEOUT 600 ${COMPUTES})
