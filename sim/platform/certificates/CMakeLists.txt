quorate_module(certificates DEPS base LIBS PkgConfig::OPENSSL)
