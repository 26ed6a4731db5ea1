quorate_module(traffic DEPS base LIBS client engine http pb rafthttp PkgConfig::JSON_C PkgConfig::NGHTTP2 PkgConfig::ZLIB)
