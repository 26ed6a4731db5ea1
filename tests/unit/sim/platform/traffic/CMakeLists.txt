quorate_tests(LIBS traffic engine client env PkgConfig::ZLIB)
