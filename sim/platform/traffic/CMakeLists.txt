quorate_module(traffic DEPS base LIBS client engine pb rafthttp PkgConfig::NGHTTP2 PkgConfig::OPENSSL)
