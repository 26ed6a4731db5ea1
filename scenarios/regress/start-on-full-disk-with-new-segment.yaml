version: 2
scenario: start-on-full-disk-with-new-segment
about: |
  The disk is full, and the last WAL segment has only its first batch. There is no space for a copy that renews its name.
  The member must start and serve reads.
members: [n1]
flags: {wal-segment-bytes: 4096}
optional-flags: [wal-segment-bytes]
timeline:
  - {at: 0s, calls: {Put: {key: a, value: {bytes: 3000}}, times: 4}, expect: ok}
  - {at: 1s, disk: {member: n1, full: 0B}, for: 8s}
  - {at: 2s, crash: n1}
  - {at: 3s, start: n1}
  - {at: 6s, ctl: get a --keys-only, expect: ok}
until: 12s
