version: 2
scenario: raft-torn-wal
about: |
  All members lose power while they write entries of several sectors. Each has to cut a torn entry off its WAL.
members: [n1, n2, n3]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
load: {mix: {put: 1}, values: 2KiB..8KiB, rate: 50/s open, timeout: 300ms}
timeline:
  - {at: 0s, disk: {member: all, slow: 25ms, tear: 100%}, for: 200ms}
  - {at: 150ms, power-off: all, for: 10ms}
  # Not every torn write leaves a part of an entry.
  - {at: 800ms, disk: {member: all, slow: 25ms, tear: 100%}, for: 100ms}
  - {at: 800ms, calls: &large {Put: {key: a, value: {bytes: 5000}}, times: 20, at-once: 4, timeout: 100ms}}
  - {at: 870ms, power-off: all, for: 10ms}
  - {at: 1500ms, disk: {member: all, slow: 25ms, tear: 100%}, for: 100ms}
  - {at: 1500ms, calls: *large, optional: true}   # the members may still be starting
  - {at: 1570ms, power-off: all, for: 10ms}
reaches:
  - {when: 'printed(all, "repairing")', optional: if-hidden}
until: 2100ms
