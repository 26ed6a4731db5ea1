quorate_module(scenario DEPS workloads fault shipped base LIBS secrets ctl load rules server PkgConfig::YAML)
# Most rows of the tables of keys leave out `plain`.
target_compile_options(scenario PRIVATE -Wno-missing-field-initializers)
