quorate_tests(LIBS report store base PkgConfig::SQLITE)
