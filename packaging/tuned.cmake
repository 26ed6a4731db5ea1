# If the environment variable QUORATE_TUNED names a program that `tune` has built, installs it as `quorate` in
# BINDIR. The server and its client are installed as they were tested.
if(DEFINED ENV{QUORATE_TUNED})
    get_filename_component(folder "${BINDIR}" ABSOLUTE BASE_DIR "${CMAKE_INSTALL_PREFIX}/")
    file(COPY_FILE "$ENV{QUORATE_TUNED}" "$ENV{DESTDIR}${folder}/quorate")
    if(CMAKE_INSTALL_DO_STRIP)
        execute_process(COMMAND "${STRIP}" "$ENV{DESTDIR}${folder}/quorate" COMMAND_ERROR_IS_FATAL ANY)
    endif()
endif()
