version: 2
scenario: stores-leader-paused
about: |
  The leader is paused until the others have replaced it, three times. Does it serve the waiting reads from its old
  state when it resumes? It runs on etcd, and on any store whose driver has `status`.
members: [n1, n2, n3]
load: {clients: 3, mix: {put: 1, get: 2}, rate: 7/s open, keys: {count: 1}, timeout: 3s}
probe: {put: 1s}
timeline:
  - {at: 1s, pause: leader, for: 5s, until-recovered: true, as: first}
  - {after: first.end + 1s, pause: leader, for: 5s, until-recovered: true, as: second}
  - {after: second.end + 1s, pause: leader, for: 5s, until-recovered: true, as: third}
  - {after: third.end + 1s}
