quorate_module(checkers DEPS responses expect service LIBS stores bolt mvcc)
