quorate_test(completion integration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/completion.py ${QUORATE})
