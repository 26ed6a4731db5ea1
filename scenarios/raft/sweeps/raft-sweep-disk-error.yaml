version: 2
scenario: raft-sweep-disk-error
on: sim:etcd
about: |
  A write, an fsync or a rename fails at each step in which a follower receives, records or installs the leader's
  snapshot, or takes its own. It may exit. After a power failure it has to carry writes between two bare quorums.
rounds: {cases: 4, from: 2}
vary:
  error:
    receive-write: {sent: true, in: &receive "snap.(*Snapshotter).SaveDBFrom", op: write, file: snap/tmp}
    receive-sync: {sent: true, in: *receive, op: sync, file: snap/tmp}
    receive-rename: {sent: true, in: *receive, op: rename, file: snap}
    record-write: {sent: true, in: &save "snap.(*Snapshotter).save", op: write, file: .snap}
    record-sync: {sent: true, in: *save, op: sync, file: .snap}
    record-write-wal: {sent: true, in: &record "wal.(*WAL).SaveSnapshot", op: write, file: wal}
    record-sync-wal: {sent: true, in: *record, op: sync, file: wal}
    install-rename: {sent: true, in: &install "snap.(*Snapshotter).DBFilePath", op: rename, file: snap}
    install-write: {sent: true, in: *install, op: write, file: snap/db}
    install-sync: {sent: true, in: *install, op: sync, file: snap/db}
    own-write: {sent: false, in: *save, op: write, file: .snap}
    own-sync: {sent: false, in: *save, op: sync, file: .snap}
    own-write-wal: {sent: false, in: *record, op: write, file: wal}
    own-sync-wal: {sent: false, in: *record, op: sync, file: wal}
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 20}
timeline:
  - {if: sent == true, at: 0s, calls: [{Put: {key: a, value: old}}, {Put: {key: deleted}}], via: n3}
  - {if: sent == true, link: all <-> n3, messages: all, loss: 100%, as: cut}
  - {if: sent == true, calls: [{DeleteRange: {key: deleted}}, {Put: {key: a}, times: 29}], via: n1}
  - {if: sent == true, after: 120ms, crash: [n1, n2], for: 5ms}   # etcd before 3.5.13 drops entries only at a restart
  - {after: 200ms}
  - {when: joined(n1) and joined(n2), within: 20s, transfer: n1, as: ready}
  - {if: sent == true, after: ready + 1ms, heal: cut}
  - {if: sent == false, after: ready + 1ms, calls: {Put: {key: a}, times: 20}, via: n1}
  - {after: ready, pause: {member: n3, in: "${in}", within: 2s}, for: 20ms, as: point}
  - {after: point, disk: {member: n3, fail: {op: "${op}", file: "${file}"}}, for: 1s, as: error}
  - {after: 200ms, calls: {Put: {key: b}, times: 4}, via: n1}
  # Reads n3 before a restart rebuilds its state, unless it has exited.
  - {calls: {Range: {key: a, range_end: z}, timeout: 200ms}, via: n3, optional: true}
  - {after: error.end + 1ms, power-off: all}
  - {after: 50ms, start: all}
  - {after: 1s, relay: n3}
reaches:
  - {after: point, before: error.end, when: 'printed(n3, "input/output error")'}
avoid: known-bugs
