add_test(NAME report.picture COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/picture $<TARGET_FILE:quorate>)
set_tests_properties(report.picture PROPERTIES LABELS release-only)
add_test(NAME report.pages COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pages.py $<TARGET_FILE:quorate>)
set_tests_properties(report.pages PROPERTIES LABELS release-only)
