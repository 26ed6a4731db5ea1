version: 2
scenario: avoid-update-forgets-learner
on: sim:etcd
about: Remove a learner and add it again instead of updating it.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1}
  - {after: 100ms, ctl: "member remove ${n4.id}", via: n1, expect: ok}
  - {after: 100ms, ctl: "member add n5 --learner --peer-urls=${n5.peer}", via: n1, expect: ok}
  - {after: 300ms, crash: n1}
until: 4s
