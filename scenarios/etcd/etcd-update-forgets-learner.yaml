version: 2
scenario: etcd-update-forgets-learner
on: sim:etcd
about: |
  After MemberUpdate, a learner is listed as a fourth voter. Raft still has three, so two of them elect a leader.
  Only the simulator sees the votes. etcd issue 21694.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1}
  - {after: 100ms, ctl: "member update ${n4.id} --peer-urls=${n4.peer}", via: n1}
  - {after: 300ms, crash: n1}
until: 4s
