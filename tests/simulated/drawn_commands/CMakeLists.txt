# Plays drawn scenarios. With a range of seeds the same script plays any number.
quorate_test(run slow COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/run.py ${QUORATE} $<TARGET_FILE:quoratectl>
             ${CMAKE_CURRENT_BINARY_DIR}/left)
