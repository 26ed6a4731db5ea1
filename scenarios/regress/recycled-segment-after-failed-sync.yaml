version: 2
scenario: recycled-segment-after-failed-sync
about: |
  The fsync of the WAL directory fails after an old segment was renamed to be the spare. A power failure may bring its
  old name back, so that file must not be used for a new segment.
members: [n1]
flags: {wal-segment-bytes: 16384, snapshot-count: 20, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: {bytes: 6000}}, times: 3}, 50ms, {Put: {key: a}, times: 3}], expect: ok}
  - {after: 100ms, disk: {member: n1, fail: {op: sync-dir, file: wal}}, for: 500ms}
  - {after: 10ms, calls: {Put: {key: b}, times: 40}, expect: ok}
  - {at: 1s, calls: [{Put: {key: c, value: {bytes: 6000}}, times: 3}, 50ms, {Put: {key: c}, times: 3}], expect: ok}
  - {at: 2s, power-off: n1, for: 100ms}
until: 3s
