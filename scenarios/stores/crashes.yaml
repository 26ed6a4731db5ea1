version: 2
scenario: stores-crashes
about: |
  Random crashes and power failures, also of all members at once. Beside two registers, clients write many keys once,
  and all are read at the end. It finds a missing fsync, a lost vote and a failed recovery, on etcd and any store.
members: 3
load:
  - {name: register, clients: 4, mix: {put: 1, get: 2}, rate: 10/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 1, mix: {put: 1}, rate: 2/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 1s}
timeline:
  - {at: 12s, power-off: all, for: 100ms..1s}
nemesis:
  crash: {mean-every: 8s, for: 10ms..3s, kinds: [once, loop, call]}
  power-off: {mean-every: 8s, for: 10ms..3s}
until: 16s
