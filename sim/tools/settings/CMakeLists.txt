quorate_module(settings DEPS base LIBS server systemd_unit PkgConfig::YAML)
