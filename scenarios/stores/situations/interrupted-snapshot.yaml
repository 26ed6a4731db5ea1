version: 2
scenario: stores-interrupted-snapshot
about: |
  A member misses so many writes that it needs a snapshot. It loses power up to three times while it catches up, and is
  needed for the quorum afterwards. The driver needs `status` and `snapshot_received`.
  `store-sweep-catch-up` interrupts each step of such a catch-up.
members: [n1, n2, n3]
load: {name: once, clients: 4, mix: {put: 1}, rate: 25/s, keys: {count: 100000}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}]}
  - {after: 500ms, crash: n3}
  - {after: 1ms, when: leader != none and stable(500ms), within: 2m}
  - {calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}], via: leader}
  - {calls: &writes {Put: {key: filler, value: x}, times: snapshot-writes}, via: leader}
  # Some stores drop their log only at a restart, and others get it back by one.
  - {after: 1s, crash: [n1, n2], for: 50ms, as: restart}
  - {after: restart.end, when: leader != none and stable(500ms), within: 2m}
  - {calls: *writes, via: leader}
  - {after: 6s, start: n3, as: back}
  - {after: back, power-off: {member: n3, op: sync, file: data/, nth: 3, within: 2s}, for: 10ms..500ms, as: early,
     optional: true}
  - {after: early.end, power-off: {member: n3, op: sync, file: data/, nth: 8, within: 2s}, for: 10ms..500ms, as: late,
     optional: true}
  - {after: late.end + 50ms, power-off: n3, for: 10ms..500ms, as: timed}
  - {after: timed.end + 3s, crash: n1, for: 1s, until-recovered: true, as: needed}
  - {after: needed.end + 1s}
reaches:
  - {at: early}
  - {after: back, when: snapshot(n3)}
