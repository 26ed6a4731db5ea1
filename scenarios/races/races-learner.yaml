version: 2
scenario: races-learner
on: sim:etcd
about: A learner joins a single member and is promoted. Both restart, and then one is forced into a new cluster.
members: [n1]
flags: {snapshot-count: 12, experimental-snapshot-catchup-entries: 2, election-timeout: 500}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 2, keys: {count: 4}, rate: 15/s open, timeout: 1s,
     mix: {put: 10, get: 4, delete: 2, lease: 1, random-maintenance: 4}}
timeline:
  - {at: 500ms, ctl: "member add n2 --learner --peer-urls=${n2.peer}"}
  - {start: n2}
  - {after: 1500ms, ctl: "member promote ${n2.id} --command-timeout=1s"}
  - {after: 300ms, crash: all, for: 10ms}
  - {after: 2s, crash: all}
  - {after: 10ms, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: ">= 0"}, as: forced}
  - {after: 1s, crash: n1, for: 10ms}
  - {after: 1s, ctl: member list --command-timeout=1s, via: n1}
nemesis:
  failpoints: {for: 2ms..200ms, kinds: pause}
reaches:
  - {at: failpoint}
  - voters == 2
  - {after: forced, when: election(n1)}
avoid: known-bugs
audit: one-voter
gc: rare
until: 12s
