version: 2
scenario: hunt-member-update
on: sim:etcd
about: |
  One fault while a member is given its peer URL again.
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: "member update ${n2.id} --peer-urls=${n2.peer} --command-timeout=1s", via: n1}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 2%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {after: 1s, when: 'printed(all, "updated member")'}
avoid: known-bugs
audit: one-voter
gc: rare
