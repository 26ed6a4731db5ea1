version: 2
scenario: steady-writes
about: |
  Members take snapshots, remove old files and compact, and one that was down catches up.
members: [n1, n2, n3]
leader: n1
until: 9s
flags: {snapshot-count: 10, experimental-snapshot-catchup-entries: 3, wal-segment-bytes: 4096, auto-compaction-retention: 500ms}
load: {mix: {put: 1}, keys: 2, values: 500B, rate: 20/s, endpoints: [n1, n2]}
timeline:
  - {at: 0s, crash: n3, for: 2s}
  - {at: 1s, via: n1, calls: [{Watch: {create_request: {key: a}}}, 100ms]}
