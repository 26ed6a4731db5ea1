version: 2
scenario: store-sweep-start
about: |
  A member starts after a power failure, takes part in the election of a bare quorum, and catches up from the leader's
  log. At each of its file operations it crashes, loses power, or is paused during another election. It then has to
  carry writes between two bare quorums, first with the member that was away. The driver needs `status`.
rounds: {cases: 24}
vary:
  how: [crash, power-off, election]
  point: 1..80
sweep: point
members: [n1, n2, n3]
timeline:
  - {at: 0s, calls: [{Put: {key: changed, value: old}}, {Put: {key: deleted, value: old}}], via: n3}
  - {power-off: n3}
  - {after: 1500ms, when: leader != none and stable(500ms), within: 2m}
  - {calls: [{Put: {key: changed, value: new}}, {DeleteRange: {key: deleted}, optional: true}], via: leader}
  - {after: 50ms, crash: [n1, n2], as: ready}
  - {after: ready + 1ms, start: [n1, n3]}
  - {if: how == crash, after: ready, as: point, for: 100ms,
     crash: &point {member: n3, op: any, file: data/, distinct: true, nth: "${point}", within: 10s}}
  - {if: how == power-off, after: ready, as: point, for: 100ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 3s, pause: *point}
  # The relay has to crash n1 at once, because n1 would repair whatever the fault has left. With n2 paused, it has no
  # quorum to check before that. Its first quorum is n2 and n3.
  - {after: point, start: n2}
  - {pause: n2}
  - {relay: n3}
reaches:
  - {at: point}
  - {if: how == election, after: point, before: point.end,
     when: role(n1) != leader and role(n2) != leader or election(n1) or election(n2) or election(n3)}
