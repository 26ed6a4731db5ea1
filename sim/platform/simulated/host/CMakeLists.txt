quorate_module(host DEPS net disk engine env base LIBS ${CMAKE_DL_LIBS})
