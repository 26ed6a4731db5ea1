version: 2
scenario: segment-name-on-full-disk
about: |
  The fsync of a new segment's name fails, and at the next start there is no space for the copy that renews the name.
  The member must start all the same, and a power failure must not take away the writes that it then acknowledges.
members: [n1]
flags: {wal-segment-bytes: 4096}
optional-flags: [wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}}, expect: ok}
  - {after: 100ms, disk: {member: n1, fail: {op: sync-dir, file: wal}}, for: 500ms}
  - {after: 10ms, calls: {Put: {key: b, value: {bytes: 3000}}, times: 4, timeout: 200ms}}
  - {at: 1900ms, disk: {member: n1, fail: {op: write, file: spare.tmp, error: no-space}}, for: 500ms}
  - {at: 2s, start: n1}
  - {at: 5s, ctl: put c 1, expect: ok}
  - {at: 6s, power-off: n1, for: 100ms}
until: 9s
