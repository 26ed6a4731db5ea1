quorate_module(answers DEPS journal base LIBS model history PkgConfig::NETTLE)
