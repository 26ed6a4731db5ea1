version: 2
scenario: store-sweep-snapshot
about: |
  A member gets so many writes that it takes a snapshot. At each of its file operations it crashes, loses power, or is
  paused during an election. Keys are overwritten and deleted meanwhile. It then has to serve them, and to carry writes
  between two bare quorums. The driver needs `status` and `snapshot_taken`.
rounds: {cases: 8, from: 2}
vary:
  how: [crash, power-off, election]
  point: 1..80
sweep: point
members: [n1, n2, n3]
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}], via: leader}
  - {after: 500ms, as: ready}
  - {after: ready + 1ms, calls: {Put: {key: filler, value: x}, times: snapshot-writes, timeout: 1s}, via: n1}
  - {if: how == crash, after: ready, as: point, for: 100ms,
     crash: &point {member: n3, op: any, file: data/, distinct: true, nth: "${point}", within: 15s}}
  - {if: how == power-off, after: ready, as: point, for: 100ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 3s, pause: *point}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 2s, optional: true}   # if there is one
  - {after: point, calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}],
     via: n1}
  - {after: point.end + 1s, relay-part: check}
  # n2 misses the writes of the relay's first check. So n3 leads without a restart, and its keys are read.
  - {pause: n2}
  - {relay: n3}
reaches:
  - {at: point}
  - {after: ready, when: took-snapshot(n3)}
  - {if: how == election, after: point, before: point.end,
     when: role(n1) != leader and role(n2) != leader or election(n1) or election(n2) or election(n3)}
