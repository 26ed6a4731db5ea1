quorate_module(runner DEPS output journal scenario store processes
               LIBS timeline nemesis judge simulated server)
