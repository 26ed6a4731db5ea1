version: 2
scenario: raft-corrupt-files
about: |
  A follower restarts with a corrupt record in the middle of its WAL, or a learner with a corrupt snapshot. It may
  refuse to start, but must not serve other data than the cluster has.
vary:
  corrupt:
    wal: {member: n3, file: wal, offset: 2000}
    snapshot: {member: n4, file: .snap, offset: 100}
members: [n1, n2, n3]
learners: [n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 16}   # for a single .snap file
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 300}}, times: 14}, via: n1, expect: ok}
  - {after: 200ms, crash: "${member}"}
  - {after: 1ms, disk: {member: "${member}", rot: {file: "${file}", offset: "${offset}"}}, for: 1s}
  - {after: 1ms, start: "${member}"}
  - {after: 500ms, ctl: put b 1, via: n1, expect: ok}
reaches:
  - {if: corrupt == wal, when: 'printed(n3, "crc mismatch|illegal|unexpected EOF|proto:")', optional: if-hidden}
  - {if: corrupt == snapshot, when: 'printed(n4, "failed to read a snap file")', optional: true}   # not on etcd 3.7
until: 2s
