# Writes the systemd unit UNIT for the program in BINDIR. It runs during the installation, because
# `cmake --install --prefix` and CPack choose the prefix after the build.
get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
get_filename_component(PROGRAM "${BINDIR}/quorated" ABSOLUTE BASE_DIR "${prefix}")
string(REPLACE "%" "%%" PROGRAM "${PROGRAM}")
set(PROTECT_HOME "ProtectHome=yes")
if(PROGRAM MATCHES "^/(home|root|run/user|tmp|var/tmp)/")
    # ProtectHome and PrivateTmp hide these folders from the service, so the program alone is made visible.
    set(PROTECT_HOME "ProtectHome=tmpfs\nBindReadOnlyPaths=\"${PROGRAM}\"")
endif()
configure_file("${CMAKE_CURRENT_LIST_DIR}/quorated.service.in" "${UNIT}" @ONLY)
