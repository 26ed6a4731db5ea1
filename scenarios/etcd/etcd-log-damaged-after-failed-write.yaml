version: 1
scenario: etcd-log-damaged-after-failed-write
about: |
  After one failed write to its log, a member ends and never starts again. It has written a further record before
  its end, whose checksum includes the record that is missing. This is a race, which few seeds meet.
members: [n1]
flags: {snapshot-count: 2}   # a snapshot writes the further record
timeline:
  - {at: 0s, disk: {member: n1, rate: 200KiB/s}, for: 1s}
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}, times: 40, at-once: 4}}
  - {at: 220ms, disk: {member: n1, fail: {op: write, file: wal, count: 1}}}
  - {exit: n1, within: 5s}
  - {start: n1}
