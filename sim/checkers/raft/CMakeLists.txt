# The library is not named after its folder, because `raft` is the consensus engine of core.
quorate_module(invariants DEPS rafthttp rules env base)
