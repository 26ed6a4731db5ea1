quorate_module(runner DEPS output journal scenario resultdb target
               LIBS processes timeline nemesis audit checkers simulated native server)
