quorate_module(inputs DEPS campaign each_call messages settings target LIBS secrets certificates ctl manifest server simulated PkgConfig::JSON_C)
