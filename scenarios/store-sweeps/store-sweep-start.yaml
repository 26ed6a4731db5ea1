version: 1
scenario: store-sweep-start
about: |
  A member starts after a power failure, takes part in the election of a bare quorum, and catches up from the leader's
  log. At each of its file operations it crashes, loses power, or is held during another election. Its next quorum is
  with the member that was away. It then has to carry writes between two bare quorums. The driver needs `status`.
rounds: {cases: 24}
vary:
  how: [crash, power-off, election]
  point: 1..24
members: [n1, n2, n3]
timeline:
  - {at: 0s, ctl: put first 1}
  - {power-off: n3}
  - {after: 1500ms, when: leader != none and stable(500ms), within: 2m}
  - {ctl: put old x}
  - {after: 50ms, crash: [n1, n2], as: ready}
  - {after: ready + 1ms, start: [n2, n3]}
  - {if: how == crash, after: ready, as: point, for: 100ms,
     crash: &point {member: n3, op: any, file: data/, distinct: true, nth: "${point}", within: 10s}}
  - {if: how == power-off, after: ready, as: point, for: 100ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 3s, pause: *point}
  # n2 would repair whatever the fault has left.
  - {after: point, crash: n2}
  - {start: n1}
  - {after: point.end, when: leader != none and joined(n3) and stable(500ms), within: 2m}
  - {start: n2}
  - {relay: n3}
