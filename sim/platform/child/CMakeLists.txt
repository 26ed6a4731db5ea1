quorate_module(child DEPS base PkgConfig::UV)
# This module calls Linux.
target_compile_definitions(child PRIVATE _GNU_SOURCE)
