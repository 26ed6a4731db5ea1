quorate_module(runner DEPS cluster scenario store oracle load check simulated engine fault env
               base)
