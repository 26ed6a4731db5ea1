quorate_module(judge DEPS answers expect service LIBS bolt mvcc)
