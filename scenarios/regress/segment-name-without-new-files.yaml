version: 2
scenario: segment-name-without-new-files
about: |
  The fsync of a new segment's name fails, and at the next start the disk is too full to create a file. After a power
  failure the segment also has its old name, spare.tmp. The member must not write the next segment into that file.
members: [n1]
flags: {wal-segment-bytes: 16384}
optional-flags: [wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 9000}}}, expect: ok}
  - {at: 500ms, crash: n1, for: 100ms}
  - {at: 3s, disk: {member: n1, fail: {op: sync-dir, file: wal}}, for: 500ms}
  - {after: 10ms, calls: [{Put: {key: b, value: {bytes: 9000}}}, {Put: {key: b}, times: 2, timeout: 200ms}]}
  - {at: 4900ms, disk: {member: n1, fail: {op: open, file: spare.tmp, error: no-space}}, for: 500ms}
  - {at: 5s, start: n1}
  - {at: 7s, ctl: put c 1, expect: ok}
  - {at: 8s, power-off: n1, for: 100ms}
  - {at: 11s, calls: {Put: {key: d, value: {bytes: 9000}}, times: 4}, expect: ok}
  - {at: 12s, crash: n1, for: 100ms}
  - {at: 15s, ctl: get c, expect: ok}
until: 16s
