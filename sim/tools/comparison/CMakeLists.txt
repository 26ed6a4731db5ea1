quorate_module(comparison DEPS inputs pages campaign figures LIBS output report)
