version: 2
scenario: raft-sweep-snapshot
on: sim:etcd
about: |
  A follower takes a snapshot of its own. At each of its file operations it crashes, loses power, or is paused during an
  election or during commands. It then has to carry writes between two bare quorums.
rounds: {cases: 8, from: 2}
vary:
  how: [crash, power-off, election, commands]
  point: 1..32
sweep: point
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 30, strict-reconfig-check: false, pre-vote: true}
timeline:
  - {at: 0s, calls: [{Put: {key: b}}, {Put: {key: a, value: {bytes: 3000}}, times: 9}], via: n1}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 1}}, {Put: {key: l, lease: 7}}], via: n1}   # expires in `commands`
  # One append brings all entries that are due for the snapshot, so the next file operations belong to that.
  - {after: 20ms, link: n1 -> n3, messages: append, loss: 100%, as: cut}
  - {calls: {Put: {key: b}, times: 20, at-once: 10}, via: n1}
  - {after: 20ms, heal: cut}
  - {pause: {member: n3, op: sync, file: wal, within: 1s}, for: 1ms, as: ready}
  - {if: how == crash, after: ready, as: point, for: 50ms,
     crash: &point {member: n3, op: any, distinct: true, nth: "${point}", within: 300ms}}
  - {if: how == power-off, after: ready, as: point, for: 50ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 600ms, pause: *point}
  - {if: how == commands, after: ready, as: point, for: 1600ms, pause: *point}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 500ms}
  - {if: how == commands, after: point, calls: [{Compact: {revision: 6}, wait: false}, {Defragment: {}, via: n3}]}
  - {if: how == commands, after: point, ctl: "member add n4 --learner --peer-urls=${n4.peer}"}
  - {if: how == commands, after: point + 100ms, ctl: "move-leader ${n3.id} --command-timeout=1s"}
  - {after: point, via: n1,
     calls: [{Put: {key: b}, times: 2, timeout: 200ms}, {DeleteRange: {key: a}, timeout: 200ms}], optional: true}
  - {after: point.end + 1s, relay: n3}
reaches:
  - {at: point, after: ready, when: 'printed(n3, "triggering snapshot") and not printed(n3, "saved snapshot")'}
  - {if: how == election, after: point, before: point.end,
     when: role(n2) == pre-candidate or election(n2) or election(n3)}
  - {if: how == commands, after: point, before: point.end, when: change(n2)}
avoid: known-bugs
