version: 2
scenario: first-snapshot-after-a-restart
about: |
  Members restart without a snapshot and then take two. Each keeps its whole log until the second,
  because it needs the log if the first becomes corrupt. These segments are not old files.
  The size of the last value makes a new segment begin with the first entry after the restart.
members: [n1, n2, n3]
leader: n1
flags: {wal-segment-bytes: 4096, experimental-snapshot-catchup-entries: 1}
optional-flags: [snapshot-catchup-entries, wal-segment-bytes]
timeline:
  - {at: 0s, repeat: {times: 6, steps: [{after: 50ms, calls: {Put: {key: a, value: {bytes: 5000}}}}]}}
  - {at: 1s, calls: {Put: {key: a, value: {bytes: 3880}}}}
  - {at: 2s, crash: all, for: 100ms}
  - {at: 8s, ctl: put a 1}
  - {ctl: defrag --cluster, expect: ok}
  - {at: 10s, ctl: put a 2}
  - {ctl: defrag --cluster, expect: ok}
until: 11s
