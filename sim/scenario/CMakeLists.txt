quorate_module(scenario DEPS fault base LIBS ctl PkgConfig::YAML)
