quorate_module(runner DEPS journal cluster scenario store oracle load check simulated engine fault env
               base)
