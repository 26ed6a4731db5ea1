version: 2
scenario: snapshot-name-after-failed-sync
about: |
  The fsyncs of the snapshot directory fail for a while, and the files whose names were not synced cannot be removed.
  At its next start the member must keep its last durable snapshot, because a power failure takes the newer ones away.
members: [n1]
flags: {wal-segment-bytes: 4096, snapshot-count: 20, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 500}}, times: 50}, expect: ok}
  - {at: 1s, disk: {member: n1, fail: {op: sync-dir, file: snap, count: all}}, for: 8s}
  - {at: 1s, disk: {member: n1, fail: {op: remove, file: .snap, count: all}}, for: 8s}
  - {at: 1100ms, calls: {Put: {key: b}, times: 25}}
  - {at: 4s, calls: {Put: {key: b}, times: 25}}
  - {at: 7s, calls: {Put: {key: b}, times: 25}}
  - {at: 8s, crash: n1, for: 2s}
  - {at: 13s, power-off: n1, for: 100ms}
until: 17s
