version: 2
scenario: restart-before-the-first-batch-with-wal-dir
about: |
  A member whose WAL is outside of its data directory restarts while its newest segment has only one batch. The boot
  copies that segment, and then needs the same file handle again.
members: [n1]
flags: {wal-dir: log, wal-segment-bytes: 4096}
optional-flags: [wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}, times: 4}, expect: ok}
  - {crash: n1, for: 100ms}
until: 3s
