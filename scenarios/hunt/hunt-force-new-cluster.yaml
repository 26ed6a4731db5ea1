version: 2
scenario: hunt-force-new-cluster
on: sim:etcd
about: |
  One fault after a member has been forced into a new cluster and has been elected. Another member then joins.
members: [n1, n2]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 600ms, crash: all}
  - {at: 700ms, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: ">= 0"}}
  - {at: 1500ms, ctl: "member add n3 --learner --peer-urls=${n3.peer} --command-timeout=1s", via: n1}
  - {at: 1550ms, start: n3}
  - {at: 2500ms}
nemesis:
  failpoints: {once: 1550ms..2s, chance: 0.3%, for: 10ms..500ms}
reaches:
  - {at: failpoint, after: 700ms, when: election(n1) and running(n3)}
avoid: known-bugs
audit: one-voter
gc: rare
