quorate_module(debugger DEPS base LIBS child isa symbols)
# This module calls Linux.
target_compile_definitions(debugger PRIVATE _GNU_SOURCE)
