version: 2
scenario: store-sweep-catch-up
about: |
  A member misses so many writes that it needs a snapshot, in which its keys are overwritten or deleted. At each file
  operation of its catch-up it crashes, loses power, or is paused during an election. It then has to serve those keys,
  and to carry writes between two quorums. The driver needs `status` and `snapshot_received`.
rounds: {cases: 24}
vary:
  how: [crash, power-off, election]
  point: 1..80
sweep: point
members: [n1, n2, n3]
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}], via: leader}
  # n3 takes a snapshot of its own, so that it also has these keys after a crash.
  - {calls: &writes {Put: {key: filler, value: x}, times: snapshot-writes}, via: leader}
  - {after: 6s, link: other-members <-> n3, hang: true, as: cut}
  - {after: cut + 1500ms, when: leader != none and leader != n3 and stable(500ms), within: 2m}
  - {calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}], via: leader}
  - {calls: *writes, via: leader}
  # Some stores drop their log only at a restart, and others get it back by one.
  - {after: 6s, crash: [n1, n2], for: 50ms, as: restart}
  - {after: restart.end, when: leader != none and leader != n3 and stable(500ms), within: 2m}
  - {calls: *writes, via: leader}
  - {after: 6s, link: other-members <-> n3, reset: true, for: 1ms, as: ready}
  - {after: ready + 5ms, heal: cut}
  - {if: how == crash, after: ready, as: point, for: 100ms,
     crash: &point {member: n3, op: any, file: data/, distinct: true, nth: "${point}", within: 20s}}
  - {if: how == power-off, after: ready, as: point, for: 100ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 3s, pause: *point}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 2s, optional: true}   # if there is one
  - {after: point.end + 1s, relay-part: check}
  # n2 misses the writes of the relay's first check. So n3 leads without a restart, and its keys are read.
  - {pause: n2}
  - {relay: n3}
reaches:
  - {at: point}
  - {after: ready, when: snapshot(n3)}
  - {if: how == election, after: point, before: point.end,
     when: role(n1) != leader and role(n2) != leader or election(n1) or election(n2) or election(n3)}
