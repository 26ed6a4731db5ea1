quorate_test(campaign_page slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/campaign_page.py ${QUORATE})
quorate_test(timeline slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/timeline.py ${QUORATE})
quorate_test(manual_site slow COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/manual_site.py)
