version: 2
scenario: etcd-log-damaged-after-failed-write
on: sim:etcd
about: |
  After one failed write to its WAL, a member exits and never starts again. It has written a further record before it
  exited, whose checksum includes the record that is missing. That record belongs to a snapshot, which waits for the log
  during the failing write. Without the pause, the member usually exits first.
members: [n1]
flags: {snapshot-count: 8}
timeline:
  - {at: 0s, pause: {member: n1, in: os.Exit}, for: 5ms}
  - {at: 0s, calls: {Put: {key: a, value: x}, times: 4}}
  - {at: 300ms, disk: {member: n1, slow: 50ms, rate: 1MiB/s}, for: 400ms}
  - {at: 300ms, calls: {Put: {key: a, value: x}}}                 # entry 9 causes the snapshot
  - {at: 495ms, calls: {Put: {key: a, value: {bytes: 120000}}}}   # its file is being synced
  - {at: 495ms, disk: {member: n1, fail: {op: write, file: wal, count: 1}}}
  - {exit: n1, within: 5s}
  - {start: n1}
