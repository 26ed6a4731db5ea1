quorate_module(runner DEPS journal cluster scenario store oracle load check simulated processes engine fault env
               base)
