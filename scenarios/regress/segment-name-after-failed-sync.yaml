version: 2
scenario: segment-name-after-failed-sync
about: |
  The fsync of the WAL directory fails when a new segment gets its name, and the member exits. That name may never become
  durable, so the restarted member must renew it before it acknowledges entries in that file.
members: [n1]
flags: {wal-segment-bytes: 4096}
optional-flags: [wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}}, expect: ok}
  - {after: 100ms, disk: {member: n1, fail: {op: sync-dir, file: wal}}, for: 500ms}
  - {after: 10ms, calls: {Put: {key: b, value: {bytes: 3000}}, times: 4, timeout: 200ms}}
  - {at: 2s, start: n1}
  - {at: 3s, calls: {Put: {key: c, value: x}, timeout: 3s}, expect: ok}
  - {at: 7s, power-off: n1, for: 100ms}
until: 9s
