version: 2
scenario: stores-interrupted-snapshot
about: |
  A member misses 200 writes, so a store that compacts its log early has to send it a snapshot. It loses power up to
  three times while it catches up, and is needed for the quorum afterwards. The driver needs `status`.
  `store-sweep-catch-up` interrupts each step of such a catch-up.
members: [n1, n2, n3]
load: {name: once, clients: 4, mix: {put: 1}, rate: 25/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}]}
  - {at: 500ms, crash: n3, for: 8s, until-recovered: true, as: away}
  - {at: 4s, calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}]}
  - {after: away.end, power-off: {member: n3, op: sync, file: data/, nth: 3, within: 2s}, for: 10ms..500ms, as: early,
     optional: true}
  - {after: early.end, power-off: {member: n3, op: sync, file: data/, nth: 8, within: 2s}, for: 10ms..500ms, as: late,
     optional: true}
  # This one needs no failpoint, so it also happens on the built-in server and on real processes.
  - {after: late.end + 50ms, power-off: n3, for: 10ms..500ms, as: timed}
  - {after: timed.end + 3s, crash: n1, for: 1s, until-recovered: true, as: needed}
  - {after: needed.end + 1s}
reaches:
  - {at: early, optional: if-hidden}
  - {after: away.end, when: 'printed(n3, "[Ss]napshot")', optional: true}   # not every store logs it
