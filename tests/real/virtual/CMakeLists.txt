if(QUORATE_NATIVE)
    quorate_test(failures integration COMMAND ${PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/failures.py ${QUORATE} $<TARGET_FILE:quorated>)
endif()
