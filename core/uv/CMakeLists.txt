# The library cannot be called `uv`, because that is the name of libuv.
quorate_module(uv_world DEPS env base LIBS PkgConfig::UV PkgConfig::OPENSSL PkgConfig::CARES)
# uv.h needs declarations of POSIX, and this module calls the operating system.
target_compile_definitions(uv_world PRIVATE _GNU_SOURCE)
# Newer versions of c-ares deprecate three calls whose successors version 1.18 (Debian 12) does not have.
set_source_files_properties(services.c services_read.c PROPERTIES COMPILE_DEFINITIONS CARES_NO_DEPRECATED)
