version: 2
scenario: hunt-wal-rotation
on: sim:etcd
about: |
  One fault while a member fills its first WAL file of 64 MB and begins the next. A power failure may tear the last
  record, which the member then repairs.
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 30, max-wals: 1}
configuration: random
load: mixed-writes
timeline:
  - {at: 0s, calls: {Txn: {failure: [{request_put: {key: a, value: {bytes: 1000000}}}]}, times: 62}}   # only in the WAL
  - {at: 2s, pause: {member: n1, in: "wal.(*WAL).cut", within: 500ms}, for: 1us, as: rotation}
  - {at: 2s, disk: {member: n1, tear: 50%}}
  - {at: 2s, calls: {Txn: {failure: [{request_put: {key: a, value: {bytes: 1000000}}}]}, times: 3, timeout: 1s}}
  - {at: 2500ms}
nemesis:
  failpoints: {once: 2s..2200ms, chance: 10%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {at: rotation}
avoid: known-bugs
audit: one-voter
gc: rare
