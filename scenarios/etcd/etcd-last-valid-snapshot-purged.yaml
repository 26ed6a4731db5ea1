version: 2
scenario: etcd-last-valid-snapshot-purged
on: sim:etcd
about: |
  A member crashes after it has written a .snap file, and before its WAL records that snapshot. At its next start it
  ignores the new file and loads the one before, which --max-snapshots=1 then purges. If it stops again before its next
  snapshot, it has no valid one, and its WAL no longer begins at the first entry.
members: [n1]
boot: quick
flags: {snapshot-count: 10, max-snapshots: 1, max-wals: 1, wal-segment-bytes: 2048}
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 300}}, times: 40}}
  - {after: 200ms, restart: n1}
  - {at: 3s, crash: {member: n1, in: "wal.(*WAL).SaveSnapshot"}}
  - {at: 3010ms, calls: {Put: {key: a}, times: 12, timeout: 50ms}}
  - {at: 4s, start: {member: n1, flags: {snapshot-count: 1000}}}
  - {at: 6s, restart: n1}
until: 8s
