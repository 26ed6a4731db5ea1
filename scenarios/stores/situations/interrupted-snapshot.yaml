version: 1
scenario: stores-interrupted-snapshot
about: |
  A member misses 200 writes, so a store that compacts its log early has to send it a snapshot. It often loses power
  while it catches up, and is needed for the quorum afterwards. The driver needs `status`.
members: [n1, n2, n3]
load: {name: once, clients: 4, mix: {put: 1}, rate: 25/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 500ms, crash: n3, for: 8s, until-recovered: true, as: away}
  - {after: away.end + 4s, crash: n1, for: 1s, until-recovered: true, as: needed}
nemesis:
  power-off: {mean-every: 20s, for: 10ms..500ms, file-ops: 100%, aim: [return, rejoin]}
until: 16s
