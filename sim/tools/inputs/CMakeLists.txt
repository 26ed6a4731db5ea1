quorate_module(inputs DEPS campaign messages settings target LIBS certificates ctl manifest server simulated PkgConfig::JSON_C)
