version: 2
scenario: raft-sweep-sender
on: sim:etcd
about: |
  The leader sends a snapshot. That changes no file, so the points are functions. At each, the leader crashes, loses
  power, or is paused during an election or during commands. The follower then has to carry writes between two quorums.
rounds: {cases: 6, from: 2}
vary:
  how: [crash, power-off, election, commands]
  point:
    create: {function: "etcdserver.(*EtcdServer).createMergedSnapshotMessage"}
    send: {function: "rafthttp.(*snapshotSender).send"}
    close: {function: "backend.(*snapshot).Close"}
    report: {function: "raft.(*node).ReportSnapshot"}
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 8, strict-reconfig-check: false, pre-vote: true}
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: old}}, {Put: {key: deleted}}], via: n3}
  - {link: all <-> n3, messages: all, loss: 100%, as: cut}
  - {calls: [{DeleteRange: {key: deleted}}, {Put: {key: a}, times: 11}], via: n1}
  - {after: 120ms, crash: [n1, n2], for: 5ms, as: restart}   # etcd before 3.5.13 drops entries only at a restart
  - {after: restart.end, when: joined(n1) and joined(n2), within: 20s, transfer: n1}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 1}}, {Put: {key: l, lease: 7}}], via: n1, as: ready}   # expires in `commands`
  - {after: ready + 1ms, heal: cut}
  - {if: how == crash, after: ready, as: point, for: 50ms,
     crash: &point {member: n1, in: "${function}", within: 1s}}
  - {if: how == power-off, after: ready, as: point, for: 50ms, power-off: *point}
  - {if: how == election, after: ready, as: point, for: 600ms, pause: *point}
  - {if: how == commands, after: ready, as: point, for: 1600ms, pause: *point}
  - {if: how == election, after: point, partition: {isolate: n1}, for: 500ms}
  - {if: how == commands, after: point, calls: [{Compact: {revision: 6}, wait: false}, {Defragment: {}, via: n1}]}
  - {if: how == commands, after: point, ctl: "member add n4 --learner --peer-urls=${n4.peer}"}
  - {if: how == commands, after: point + 100ms, ctl: "move-leader ${n2.id} --command-timeout=1s"}
  - {after: point.end + 1s, relay: n3}
reaches:
  - {at: point}
  - {after: ready, when: 'printed(n3, "applied snapshot")'}
  - {if: how == election, after: point, before: point.end,
     when: role(n2) == pre-candidate or election(n2) or election(n3)}
  - {if: how == commands, after: point, before: point.end, when: change(n2)}
avoid: known-bugs
