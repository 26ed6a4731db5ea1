add_test(NAME install.unit COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/unit ${CMAKE_BINARY_DIR})
set_tests_properties(install.unit PROPERTIES LABELS release-only)
