# The files that `cmake --install` copies, and the three Debian packages that CPack builds from them.
include(GNUInstallDirs)
find_package(Python3 REQUIRED COMPONENTS Interpreter)

set(systemd_dir lib/systemd/system)
set(completion_dir ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)

foreach(program quorate quorated quoratectl)
    # The manual page is generated from the program's own --help, so that both always agree.
    set(page ${CMAKE_CURRENT_BINARY_DIR}/${program}.1)
    set(make_page ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/manpage.py
                  $<TARGET_FILE:${program}> ${page})
    if(program STREQUAL quorate)
        set(make_page $<TARGET_FILE:quorate> --help=man > ${page})
    endif()
    add_custom_command(OUTPUT ${page} COMMAND ${make_page}
        DEPENDS ${program} ${CMAKE_CURRENT_SOURCE_DIR}/manpage.py VERBATIM)
    list(APPEND pages ${page})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT ${program})
    install(FILES ${page} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT ${program})
    install(FILES ${CMAKE_SOURCE_DIR}/LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${program}
            RENAME copyright COMPONENT ${program})
endforeach()
install(CODE "set(STRIP [[${CMAKE_STRIP}]])\nset(BINDIR [[${CMAKE_INSTALL_BINDIR}]])" SCRIPT tuned.cmake
        COMPONENT quorate)
# A cross build cannot run its programs.
if(NOT CMAKE_CROSSCOMPILING)
    add_custom_target(man_pages ALL DEPENDS ${pages})
endif()

install(DIRECTORY ${CMAKE_SOURCE_DIR}/scenarios ${CMAKE_SOURCE_DIR}/examples
                  ${CMAKE_SOURCE_DIR}/reports/queries
        DESTINATION ${CMAKE_INSTALL_DATADIR}/quorate COMPONENT quorate USE_SOURCE_PERMISSIONS)
install(CODE "set(SOURCE [[${CMAKE_SOURCE_DIR}]])
              set(DESTINATION [[${CMAKE_INSTALL_DATADIR}/doc/quorate]])
              cmake_path(ABSOLUTE_PATH DESTINATION BASE_DIRECTORY \${CMAKE_INSTALL_PREFIX})"
        SCRIPT manual.cmake COMPONENT quorate)
# `./dev docs` builds the site. An installation without MkDocs has only the Markdown.
install(DIRECTORY ${CMAKE_BINARY_DIR}/site/ DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/quorate/html COMPONENT quorate OPTIONAL)
set(unit ${CMAKE_CURRENT_BINARY_DIR}/quorated.service)
install(CODE "set(UNIT [[${unit}]])\nset(BINDIR [[${CMAKE_INSTALL_BINDIR}]])" SCRIPT unit.cmake COMPONENT quorated)
install(FILES ${unit} DESTINATION ${systemd_dir} COMPONENT quorated)
install(FILES ${CMAKE_SOURCE_DIR}/sim/cmd/completion.bash DESTINATION ${completion_dir} RENAME quorate COMPONENT quorate)
# Below /usr, Debian's zsh searches only vendor-completions. The prefix is known only during the installation.
install(CODE "set(directory [[${CMAKE_INSTALL_DATADIR}/zsh/site-functions]])
              if(CMAKE_INSTALL_PREFIX MATCHES /usr$)
                  set(directory [[${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions]])
              endif()
              cmake_path(ABSOLUTE_PATH directory BASE_DIRECTORY \${CMAKE_INSTALL_PREFIX})
              file(INSTALL DESTINATION \${directory} TYPE FILE RENAME _quorate
                   FILES [[${CMAKE_SOURCE_DIR}/sim/cmd/completion.zsh]])"
        COMPONENT quorate)
install(FILES quoratectl.bash DESTINATION ${completion_dir} RENAME quoratectl COMPONENT quoratectl)

# The binary of `./dev dist` has the same object files as quorate.
add_executable(quorate-static EXCLUDE_FROM_ALL $<TARGET_OBJECTS:quorate>)
get_target_property(libraries quorate LINK_LIBRARIES)
target_link_libraries(quorate-static PRIVATE ${libraries})
set(static_dir ${CMAKE_BINARY_DIR}/static)
set_target_properties(quorate-static PROPERTIES OUTPUT_NAME quorate RUNTIME_OUTPUT_DIRECTORY ${static_dir}
    LINKER_LANGUAGE C LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/link-static
    C_LINKER_LAUNCHER "${CMAKE_CURRENT_SOURCE_DIR}/link-static;${static_dir}/quorate.inputs")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_VENDOR Quorate)
set(CPACK_PACKAGE_CONTACT "Quorate developers")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_COMPONENTS_ALL quorate quorated quoratectl)
set(CPACK_DEBIAN_QUORATE_PACKAGE_NAME quorate)
set(CPACK_DEBIAN_QUORATED_PACKAGE_NAME quorated)
set(CPACK_DEBIAN_QUORATECTL_PACKAGE_NAME quoratectl)
set(CPACK_COMPONENT_QUORATE_DESCRIPTION "Deterministic simulation and fault injection for etcd
Runs an unmodified etcd, and applications that use it, under network
partitions, crashes, disk faults and membership changes. It checks safety
and availability, and replays any failure from its seed.")
set(CPACK_COMPONENT_QUORATED_DESCRIPTION "Raft key-value server with the API of etcd 3.4
The server, with a systemd unit that runs it under a user of its own.")
set(CPACK_COMPONENT_QUORATECTL_DESCRIPTION "Command line client for quorated and etcd
Has the commands and the output formats of etcdctl.")
set(CPACK_DEBIAN_QUORATE_PACKAGE_RECOMMENDS gnuplot-nox)
set(CPACK_DEBIAN_QUORATE_PACKAGE_SUGGESTS "etcd-server, etcd-client")
set(CPACK_DEBIAN_QUORATED_PACKAGE_DEPENDS adduser)
set(CPACK_DEBIAN_QUORATED_PACKAGE_RECOMMENDS quoratectl)
set(CPACK_DEBIAN_QUORATED_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst;${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm;${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm")
set(CPACK_DEBIAN_QUORATED_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
