version: 2
scenario: stores-leader-isolated
about: |
  The leader is cut off from its peers, while its clients still reach it. Does it serve stale reads after the others
  have elected a new one? It runs on etcd, and on any store whose driver has `status`.
members: 3
load: {clients: 6, mix: {put: 1, get: 2}, rate: 12/s, keys: {count: 1}, timeout: 300ms}
probe: {put: 1s}
timeline:
  - {at: 1s, partition: {isolate: leader}, keep: clients, for: 12s, until-recovered: true, as: isolated}
  - {after: isolated.end + 1s}
