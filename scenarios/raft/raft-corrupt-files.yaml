version: 1
scenario: raft-corrupt-files
about: |
  A follower restarts with a corrupt record in the middle of its WAL, and a learner with a corrupt snapshot. Each may
  refuse to start, but must not serve other data than the cluster has.
members: [n1, n2, n3]
learners: [n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 16}   # for a single .snap file
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 300}}, times: 14}, via: n1, expect: ok}
  - {after: 200ms, crash: [n3, n4]}
  - {after: 1ms, disk: {member: n3, rot: {file: wal, offset: 2000}}, for: 1s}
  - {after: 1ms, disk: {member: n4, rot: {file: .snap, offset: 100}}, for: 1s}
  - {after: 1ms, start: [n3, n4]}
  - {after: 500ms, ctl: put b 1, via: n1, expect: ok}
reaches:
  - printed(n3, "crc mismatch|illegal|unexpected EOF|proto:")
  - printed(n4, "failed to read a snap file")
until: 2s
