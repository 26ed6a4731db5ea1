version: 2
scenario: hunt-defragmentation
on: sim:etcd
about: |
  One fault within the defragmentation of a member.
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load: mixed-writes
timeline:
  - {at: 300ms, compact: newest - 2}
  - {at: 1s, ctl: defrag --command-timeout=1s, via: n1}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 4%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n1, "starting defragment")
avoid: known-bugs
audit: one-voter
gc: rare
