version: 2
scenario: raft-sweep-receiver
on: sim:etcd
about: |
  A follower installs the leader's snapshot. At each of its file operations it crashes, loses power, or is paused during
  a second transfer, an election or commands. It then has to carry writes between two bare quorums.
rounds: {cases: 12}
vary:
  how:   # no second snapshot comes while the follower's Raft loop is paused at its WAL or its .snap file
    crash: {again: false, kept: 5000, file: member}
    power-off: {again: false, kept: 5000, file: member}
    resend: {again: true, kept: 6, file: db}
    resend-early: {again: true, kept: 6, file: snap/tmp}
    election: {again: false, kept: 5000, file: member}
    commands: {again: false, kept: 5000, file: member}
  point: 1..42
sweep: point
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 8, strict-reconfig-check: false,
        experimental-snapshot-catchup-entries: "${kept}", pre-vote: true}
optional-flags: [snapshot-catchup-entries]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: old}}, {Put: {key: deleted}}], via: n3}
  - {link: all -> n3, messages: append, loss: 100%, as: cut}
  - {calls: [{DeleteRange: {key: deleted}}, {Put: {key: a}, times: 11}], via: n1}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: restart}   # etcd before 3.5.13 drops entries only at a restart
  - {after: restart.end, when: joined(n1) and joined(n2), within: 20s, transfer: n1}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 1}}, {Put: {key: l, lease: 7}}], via: n1}   # expires in `commands`
  - {after: 20ms, as: ready}
  - {after: ready + 1ms, heal: cut}
  - {if: how == crash, after: ready, as: point, for: 50ms,
     crash: &point {member: n3, op: any, file: "${file}", distinct: true, nth: "${point}", within: 500ms}}
  - {if: how == power-off, after: ready, as: point, for: 50ms, power-off: *point}
  # Without this, the leader waits 30 s for the response to its snapshot (the known bug snapshot-waits-for-dead-peer).
  - {if: how == power-off, after: point + 10ms, link: all <-> n3, reset: true, for: 1ms}
  - {if: again == true, after: ready, as: point, for: 1600ms, pause: *point}
  - {if: how == election, after: ready, as: point, for: 600ms, pause: *point}
  - {if: how == commands, after: ready, as: point, for: 1600ms, pause: *point}
  # A leader keeps its log for 30 s after it has sent a snapshot.
  - {if: again == true, after: point + 10ms, clock: {member: n1, forward: 31s}}
  - {if: again == true, after: point, link: all -> n3, messages: append, loss: 100%, as: behind}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 500ms}
  - {if: how == commands, after: point, calls: [{Compact: {revision: 6}, wait: false}, {Defragment: {}, via: n3}]}
  - {if: how == commands, after: point, ctl: "member add n4 --learner --peer-urls=${n4.peer}"}
  - {if: how == commands, after: point + 100ms, ctl: "move-leader ${n3.id} --command-timeout=1s"}
  # A repeated installation has newer data than what the first one has left behind.
  - {after: point, calls: {Put: {key: b}, times: 10, timeout: 200ms}, via: n1}
  # The same leader sends the next snapshot if it can drop entries, and otherwise a restarted one.
  - {if: again == true, after: 100ms, calls: &more {Put: {key: b}, times: 10, timeout: 200ms}, via: n1}
  - {if: again == true, after: 50ms, heal: behind}
  - {if: again == true, after: 150ms, link: all -> n3, messages: append, loss: 100%, as: further}
  - {if: again == true, calls: *more, via: n1}
  - {if: again == true, after: 120ms, crash: [n1, n2], for: 5ms, as: second}
  - {if: again == true, after: second.end, heal: further}
  - {after: point.end + 1s, relay: n3}
reaches:
  - {at: point, after: ready, when: snapshot(n3)}
  - {if: again == true, after: point, before: point.end, when: snapshot(n3)}
  - {if: how == election, after: point, before: point.end,
     when: role(n2) == pre-candidate or election(n2) or election(n3)}
  - {if: how == commands, after: point, before: point.end, when: change(n2)}
avoid: known-bugs
