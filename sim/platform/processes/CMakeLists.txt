quorate_module(processes DEPS platform scenario base
               LIBS uv_world client peer membership PkgConfig::UV PkgConfig::SECCOMP)
# This module calls Linux.
target_compile_definitions(processes PRIVATE _GNU_SOURCE)
