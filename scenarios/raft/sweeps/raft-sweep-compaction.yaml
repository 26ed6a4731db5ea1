version: 2
scenario: raft-sweep-compaction
on: sim:etcd
about: |
  A follower compacts its history. At each of its file operations it crashes, loses power, or is paused during an
  election or during commands. Keys then change, and are compacted again. It has to carry writes between two quorums.
rounds: {cases: 4, from: 2}
vary:
  how: [crash, power-off, election, commands]
  point: 1..32
sweep: point
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 1000, strict-reconfig-check: false,
        experimental-compaction-batch-limit: 8, pre-vote: true}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}, times: 10}, via: n1}
  - {calls: {DeleteRange: {key: a}}, via: n1}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 1}}, {Put: {key: l, lease: 7}}], via: n1}   # expires in `commands`
  - {after: 150ms, as: ready}
  - {after: ready + 1ms, calls: {Compact: {revision: 12}, timeout: 1s}, via: n1}
  - {if: how == crash, after: ready, as: point, for: 50ms,
     crash: &point {member: n3, op: any, distinct: true, nth: "${point}", within: 300ms}}
  - {if: how == power-off, after: ready, as: point, for: 50ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 600ms, pause: *point}
  - {if: how == commands, after: ready, as: point, for: 1600ms, pause: *point}
  - {if: how == election, after: point, partition: {isolate: leader}, for: 500ms}
  - {if: how == commands, after: point, calls: [{Compact: {revision: 6}, wait: false}, {Defragment: {}, via: n3}],
     optional: true}
  - {if: how == commands, after: point, ctl: "member add n4 --learner --peer-urls=${n4.peer}"}
  - {if: how == commands, after: point + 100ms, ctl: "move-leader ${n3.id} --command-timeout=1s"}
  - {after: point.end + 1s, calls: [{Put: {key: a}, times: 2, timeout: 1s}, {Compact: {revision: 14}, timeout: 1s}]}
  - {relay: n3}
reaches:
  - {at: point, after: ready, when: write(n3)}
  - {if: how == crash or how == power-off, after: point, before: point.end + 1s,
     when: 'printed(n3, "resume scheduled compaction|compact tree index")'}
  - {if: how == election or how == commands, after: ready, before: point.end + 1s,
     when: 'printed(n3, "finished scheduled compaction")'}
  - {if: how == election, after: point, before: point.end,
     when: role(n2) == pre-candidate or election(n2) or election(n3)}
  - {if: how == commands, after: point, before: point.end, when: change(n2)}
avoid: known-bugs
