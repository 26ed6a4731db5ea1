version: 2
scenario: raft-sweep-file-errors
on: sim:etcd
needs: {platform: sim:etcd}
about: |
  Each file operation fails in turn while the only member defragments, takes a snapshot or sends a backup; in
  `broken`, the cleanup fails too. The member may report the error or exit. It then repeats the work, loses power, and
  must still have all data.
rounds: {cases: 16, from: 2}
vary:
  work:   # a backup changes no file of the member
    defragment-io: {task: defragment, op: any, distinct: true, error: io, count: 1}
    defragment-full: {task: defragment, op: any, distinct: true, error: no-space, count: 1}
    defragment-broken: {task: defragment, op: any, distinct: true, error: io, count: all}
    defragment-read: {task: defragment, op: read, distinct: false, error: io, count: 1}
    snapshot-io: {task: snapshot, op: any, distinct: true, error: io, count: 1}
    snapshot-full: {task: snapshot, op: any, distinct: true, error: no-space, count: 1}
    backup-read: {task: backup, op: read, distinct: false, error: io, count: 1}
  point: 1..32
sweep: point
members: [n1]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 20}
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: {bytes: 3000}}, times: 10}, {LeaseGrant: {ID: 7, TTL: 600}},
                     {Put: {key: l, lease: 7}}]}
  - {after: 150ms, as: ready}
  - {if: task == defragment, after: ready + 1ms, calls: &defragment {Defragment: {}, timeout: 200ms}}
  - {if: task == snapshot, after: ready + 1ms, calls: &writes {Put: {key: b}, times: 20, at-once: 10, timeout: 200ms}}
  - {if: task == backup, after: ready + 1ms, calls: &backup [{Snapshot: {}}, 50ms]}
  # The other threads come to rest during the pause, so the error hits the paused call.
  - {after: ready, as: point, for: 10ms,
     pause: {member: n1, op: "${op}", file: member, distinct: "${distinct}", nth: "${point}", within: 300ms}}
  - {after: point + 9999us, disk: {member: n1, fail: {op: any, error: "${error}", count: "${count}"}}, for: 20ms, as: error}
  - {after: error.end + 150ms,
     calls: [{DeleteRange: {key: a}, timeout: 200ms}, *writes, {Range: {key: a, range_end: z}, timeout: 200ms}],
     optional: true}
  - {if: task == defragment, calls: *defragment, optional: true}
  - {if: task == backup, calls: *backup, optional: true}
  - {after: 150ms, relay-part: check}   # a member that still runs has to serve, before a restart cures a hang
  - {power-off: all, optional: true}
  - {after: 50ms, start: all}
  # The first power failure has missed a member that had exited.
  - {after: 400ms, power-off: all}
  - {after: 50ms, start: all}
reaches:
  - {at: point}
  - {if: task == defragment, before: error.end, when: 'printed(n1, "starting defragment")'}
  - {if: task == backup, before: error.end, when: 'printed(n1, "sending database snapshot")'}
avoid: known-bugs
audit: full
