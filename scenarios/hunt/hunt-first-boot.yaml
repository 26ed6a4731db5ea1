version: 2
scenario: hunt-first-boot
on: sim:etcd
about: |
  One fault during the first start of a cluster.
boot: cold
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load: mixed-writes
timeline:
  - {at: 10ms, start: all}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 0s..600ms, chance: 0.3%, for: 10ms..500ms}
reaches:
  - {at: failpoint, when: not joined(all)}
avoid: known-bugs
audit: one-voter
gc: rare
