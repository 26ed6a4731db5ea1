version: 2
scenario: stores-disk-errors
about: |
  Random writes, fsyncs, reads and renames fail with an I/O error, among crashes and power failures. A member may exit
  at such an error, but must not acknowledge what it has failed to store. It runs on etcd and on any store.
members: 3
load:
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 4/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 1s}
timeline:
  - {at: 13s, power-off: all, for: 100ms..1s}
nemesis:
  disk: {mean-every: 2s, for: 500ms..2s, kinds: fail}
  power-off: {mean-every: 10s, for: 10ms..2s}
avoid: known-bugs
until: 16s
