quorate_module(traffic DEPS base LIBS engine pb rafthttp PkgConfig::NGHTTP2)
