quorate_module(ctl DEPS backup bolt client names peer pb env base)
