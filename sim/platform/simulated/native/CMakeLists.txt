quorate_module(native DEPS host LIBS stub PkgConfig::SECCOMP)
