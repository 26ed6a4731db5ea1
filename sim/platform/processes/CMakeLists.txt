quorate_module(processes DEPS platform target base
               LIBS child polling traffic uv_world client ctl secrets PkgConfig::UV PkgConfig::SECCOMP)
# This module calls Linux.
target_compile_definitions(processes PRIVATE _GNU_SOURCE)
