version: 2
scenario: hunt-member-remove
on: sim:etcd
about: |
  One fault while a follower is removed.
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: "member remove ${n3.id} --command-timeout=1s", via: n1}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 1%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - voters == 2
avoid: known-bugs
audit: one-voter
gc: rare
