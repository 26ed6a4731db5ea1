quorate_module(runner DEPS diagnosis outfile output journal scenario resultdb target
               LIBS manifest processes timeline pods operator hosts nemesis systems checkers simulated native server)
