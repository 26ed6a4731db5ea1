version: 2
scenario: stores-leader-crash
about: |
  The leader is killed under load, and restarts once the others serve, 15 seconds later at the earliest. How long is
  the outage, and does every acknowledged write survive? It runs on etcd, and on any store whose driver has `status`.
members: 3
load: {clients: 2, mix: {put: 1, get: 1}, rate: 6/s, keys: {count: 3}}
probe: {put: 500ms}
timeline:
  - {at: 3s, crash: leader, for: 15s, until-recovered: true, as: crashed}
  - {after: crashed.end + 7s}
