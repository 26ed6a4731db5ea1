quorate_module(nemesis DEPS timeline target)
