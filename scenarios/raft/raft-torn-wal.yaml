version: 1
scenario: raft-torn-wal
about: |
  All members lose power while they write entries of several sectors. Each has to cut a torn entry off its WAL.
members: [n1, n2, n3]
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150}
load: {mix: {put: 1}, values: 2KiB..8KiB, rate: 100/s open, timeout: 300ms}
timeline:
  - {at: 0s, disk: {member: all, slow: 25ms, tear: 100%}, for: 200ms}
  - {at: 150ms, power-off: all, for: 10ms}
until: 200ms
