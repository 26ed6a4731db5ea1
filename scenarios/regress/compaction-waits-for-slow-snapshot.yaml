version: 2
scenario: compaction-waits-for-slow-snapshot
about: |
  A member keeps compacted records while it writes a snapshot that has them. On a slow disk that is no stalled
  compaction.
members: 3
flags: {snapshot-count: 10, wal-segment-bytes: 4096, auto-compaction-retention: 200ms}
optional-flags: [wal-segment-bytes]
leader: n2
probe: {put: 500ms}
timeline:
  - {at: 0s, disk: {member: n1, slow: 1s}}
until: 11s
settle: none
