version: 2
scenario: stores-paused-leader
about: |
  The leader is paused until it has a successor. It is cut off when it resumes, with reads and writes waiting. The
  driver needs `status`.
members: [n1, n2, n3]
load: {clients: 3, mix: {put: 1, get: 2}, rate: 8/s open, keys: {count: 1}, timeout: 3s}
probe: {put: 1s}
timeline:
  - {at: 1s, partition: {isolate: leader}, keep: clients, as: cut}
  - {at: 1s, pause: leader, for: 2s, until-recovered: true, as: paused}
  - {after: paused.end + 2s, heal: cut}
  - {after: 1s}
reaches:
  - {after: paused, before: paused.end, when: election(n1) or election(n2) or election(n3)}
