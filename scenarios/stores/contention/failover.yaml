version: 2
scenario: stores-contended-failover
about: |
  Clients compete for two keys while members are cut off, paused and slowed down. Requests then time out, pile up and
  overtake each other, also across a change of the leader. It runs on etcd, and on any store with `cas`.
members: [n1, n2, n3]
machines: {sync: 2ms..20ms}
# With `endpoints`, a store may reject most requests that conflict, as dqlite does. Each kind still has to succeed.
load: {clients: 6, mix: {txn: 2, get: 3, put: 1}, rate: 120/s, keys: {count: 2}, endpoints: [n1, n2, n3], timeout: 1s}
nemesis:
  partition: {mean-every: 3s, for: 200ms..2500ms, kinds: isolate}
  pause: {mean-every: 2s, for: 50ms..1500ms}
  disk: {mean-every: 2s, for: 100ms..1500ms, kinds: [slow, stall]}
until: 5s
