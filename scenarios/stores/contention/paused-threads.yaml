version: 2
scenario: stores-contended-paused-threads
about: |
  Clients compete for two keys, while goroutines of a server in Go pause at functions and locks. That widens races which
  have no system call in them. It runs on etcd, and on any store with `cas`.
weight: 2
members: [n1, n2, n3]
load: {clients: 8, mix: {txn: 2, get: 3, put: 1}, rate: 600/s, keys: {count: 2}, endpoints: n1, timeout: 2s}
nemesis:
  optional: true
  failpoints: {chance: 30%, kinds: pause, for: 1ms..20ms, optional: true}
until: 1s
