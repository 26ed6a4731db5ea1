version: 2
scenario: stores-compare-and-swap
about: |
  Clients compete with compare-and-swap under random partitions and crashes. It runs on etcd, and on any store whose
  driver has `cas`.
members: 3
load: {clients: 3, mix: {txn: 4, get: 1}, rate: 10/s, keys: {count: 3}, timeout: 2s}
nemesis:
  partition: {mean-every: 6s, for: 1s..5s}
  crash: {mean-every: 8s, for: 10ms..3s, kinds: [once, call]}
until: 15s
