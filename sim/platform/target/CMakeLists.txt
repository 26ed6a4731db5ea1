quorate_module(target DEPS scenario base LIBS ctl child database symbols)
target_compile_definitions(target PRIVATE _GNU_SOURCE)
