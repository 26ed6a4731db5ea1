quorate_module(symbols DEPS base LIBS isa)
# This module calls Linux.
target_compile_definitions(symbols PRIVATE _GNU_SOURCE)
