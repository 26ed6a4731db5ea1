embed(${CMAKE_CURRENT_SOURCE_DIR}/ansible_plugin.py ansible_plugin)
quorate_module(hosts DEPS timeline LIBS operator systemd_unit target SOURCES ${embedded})
target_compile_definitions(hosts PRIVATE _GNU_SOURCE)
