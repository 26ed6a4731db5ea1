quorate_tests(LIBS certificates PkgConfig::OPENSSL)
