quorate_module(cluster DEPS journal scenario oracle invariants platform engine membership ctl env base
               LIBS bolt certificates raft_model target PkgConfig::NETTLE)
