version: 2
scenario: hunt-member-add
on: sim:etcd
about: |
  One fault while a learner is added and joins by snapshot.
members: [n1]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 10, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: "member add n2 --learner --peer-urls=${n2.peer} --command-timeout=1s"}
  - {at: 1050ms, start: n2}
  - {at: 2s}
nemesis:
  failpoints: {once: 1050ms..1600ms, chance: 0.6%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n2, "receiving database snapshot")
avoid: known-bugs
audit: one-voter
gc: rare
