quorate_module(settings DEPS base LIBS scenario secrets server systemd_unit PkgConfig::YAML)
