quorate_module(settings DEPS base LIBS secrets server systemd_unit PkgConfig::YAML)
