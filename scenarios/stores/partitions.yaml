version: 2
scenario: stores-partitions
about: |
  Random network partitions and pauses, while clients read and write one key. It finds stale reads at a deposed
  leader or a follower, and writes without a quorum. It runs on etcd and on any store.
members: [n1, n2, n3]
load:
  - {name: register, clients: 5, mix: {put: 1, get: 2}, rate: 12/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
nemesis:
  partition: {mean-every: 7s, for: 2s..14s}
  pause: {mean-every: 12s, for: 1s..5s}
until: 25s
