quorate_module(responses DEPS journal base LIBS model history PkgConfig::NETTLE)
