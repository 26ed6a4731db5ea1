quorate_module(comparison DEPS inputs campaign figures LIBS output report)
