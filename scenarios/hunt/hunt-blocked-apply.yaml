version: 2
scenario: hunt-blocked-apply
on: sim:etcd
about: |
  The state machine of a member is blocked for longer than all of etcd's timeouts, while Raft goes on. Each service gets
  calls at that member whose clients wait longer than the server does.
vary:
  member:
    leader: {who: n1}
    follower: {who: n2}
members: [n1, n2]
learners: [n3]
leader: n1
flags: {heartbeat-interval: 200, election-timeout: 1000}
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}, {LeaseGrant: {ID: 8, TTL: 2}}, {Put: {key: a, lease: 7}}]}
  - {at: 200ms, pause: {member: "${who}", in: "mvcc.(*watchableStore).Write"}, for: 12s, as: blocked}
  - {at: 210ms, calls: {Put: {key: b}, timeout: 15s}, via: "${who}"}
  - {after: blocked + 100ms, ctl: "member promote ${n3.id} --command-timeout=15s", via: "${who}",
     optional: true}
  - {after: blocked + 100ms, ctl: lease keep-alive --once 7 --command-timeout=15s, via: "${who}"}
  - after: blocked + 100ms
    via: "${who}"
    calls: [{Range: {key: a}, wait: false, timeout: 15s}, {Txn: {compare: [{key: a}]}, wait: false, timeout: 15s},
            {LeaseTimeToLive: {ID: 7, keys: true}, wait: false, timeout: 15s}, {LeaseRevoke: {ID: 7}, wait: false, timeout: 15s},
            {MemberList: {}, wait: false, timeout: 15s}, {Alarm: {}, wait: false, timeout: 15s},
            {HashKV: {}, wait: false, timeout: 15s}, {Compact: {revision: 2, physical: true}, timeout: 15s}]
  - {after: blocked.end + 500ms}
reaches:
  - {at: blocked}
avoid: known-bugs
gc: rare
