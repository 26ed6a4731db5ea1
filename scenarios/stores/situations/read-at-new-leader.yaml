version: 2
scenario: stores-read-at-new-leader
about: |
  The leader acknowledges writes and crashes before the followers learn that these are committed. Its successor gets
  reads while slow disks delay the first commit of its term. The driver needs `status`.
members: [n1, n2, n3]
load:
  - {name: writer, mix: {put: 1}, rate: 5/s, keys: {count: 1}, timeout: 1s}
  - {name: reader, clients: 4, mix: {get: 1}, rate: 16/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 1s, link: leader -> followers, delay: 100ms, for: 1s}
  - {at: 1500ms, ctl: put a 1}
  - {disk: {member: followers, slow: 100ms..250ms}, for: 30s, as: slow, optional: true}   # a store may use no disk
  - {crash: leader, for: 2s, until-recovered: true, as: down}
  - {after: down.end + 1s}
reaches:
  - {after: down, before: slow.end, when: election(n1) or election(n2) or election(n3)}
