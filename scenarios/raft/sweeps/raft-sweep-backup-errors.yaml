version: 2
scenario: raft-sweep-backup-errors
on: sim:etcd
about: |
  Each file operation of `etcdctl snapshot save` fails in turn, once or for the rest of the command. etcdctl may report the
  error. If it reports success, `snapshot status` has to find the whole database in the file.
rounds: {cases: 4, from: 2}
vary:
  work:
    io: {error: io, count: 1}
    full: {error: no-space, count: all}
  point: 1..12
sweep: point
members: [n1]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
apps:
  operator: {tool: etcdctl, commands: snapshot}
timeline:
  - {at: 0s, as: point, for: 10ms, pause: {member: operator, op: any, distinct: true, nth: "${point}", within: 500ms}}
  - {after: point + 9999us, disk: {member: operator, fail: {op: any, error: "${error}", count: "${count}"}}, for: 20ms}
until: 1s
reaches:
  - {at: point}
avoid: known-bugs
