version: 2
scenario: stores-slow-fsync
about: |
  The followers have slow disks and lose power, and the leader is cut off. The followers must have every write that they
  have acknowledged. The driver needs `status`.
members: [n1, n2, n3]
load: {name: once, clients: 4, mix: {put: 1}, rate: 30/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 500ms, disk: {member: followers, slow: 40ms..80ms, drop: 100%}, for: 1500ms}
  - {at: 1500ms, partition: {isolate: leader}, for: 2s, until-recovered: true, as: cut}
  - {at: 1500ms, power-off: followers, for: 10ms}
  - {after: cut.end + 500ms}
reaches:
  - {after: cut, before: cut.end, when: election(n1) or election(n2) or election(n3)}
