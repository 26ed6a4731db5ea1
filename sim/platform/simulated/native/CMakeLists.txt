quorate_module(native DEPS host LIBS filesystem stub PkgConfig::SECCOMP)
