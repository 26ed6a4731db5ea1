version: 1
scenario: store-sweep-snapshot
about: |
  A member gets so many writes that it takes a snapshot. At each of its file operations it crashes, loses power, or is
  paused during an election. It then has to carry writes between two bare quorums. The driver needs `status`.
rounds: {cases: 8, from: 2}
vary:
  how: [crash, power-off, election]
  point: 1..80
sweep: point
members: [n1, n2, n3]
timeline:
  - {at: 0s, ctl: put first 1}
  - {after: 500ms, as: ready}
  - {after: ready + 1ms, calls: {Put: {key: old, value: x}, times: snapshot-writes, timeout: 1s}, via: n1}
  - {if: how == crash, after: ready, as: point, for: 100ms,
     crash: &point {member: n3, op: any, file: data/, distinct: true, nth: "${point}", within: 15s}}
  - {if: how == power-off, after: ready, as: point, for: 100ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 3s, pause: *point}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 2s}
  - {after: point.end + 1s, relay: n3}
reaches:
  - {at: point}
  - {after: ready, when: 'printed(n3, "[Ss]napshot")'}
  - {if: how == election, after: point, before: point.end,
     when: role(n1) != leader and role(n2) != leader or election(n1) or election(n2) or election(n3)}
