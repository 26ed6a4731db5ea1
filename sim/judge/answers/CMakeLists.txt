quorate_module(answers DEPS journal base LIBS model check PkgConfig::NETTLE)
