quorate_tests(LIBS host PkgConfig::NGHTTP2 SUPPORT host_fixture.c SEPARATE fault)
