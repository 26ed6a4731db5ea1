version: 2
scenario: hunt-member-promote
on: sim:etcd
about: |
  One fault while a learner is promoted.
leader: n1
learners: [n3]
members: [n1, n2]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: "member promote ${n3.id} --command-timeout=1s", via: n2}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 2%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - voters == 3
avoid: known-bugs
audit: one-voter
gc: rare
