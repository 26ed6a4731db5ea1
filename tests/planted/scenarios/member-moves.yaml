version: 2
scenario: member-moves
about: |
  A member moves to another address, and the cluster is told. Some time later the others have dialled it there, so
  the strict reconfiguration check accepts an addition. A learner that never starts is no reason to refuse it.
members: [n1, n2, n3]
leader: n1
flags: {max-learners: 2}
timeline:
  - {at: 0s, ctl: "member add n5 --peer-urls=${n5.peer} --learner", via: n1}
  - {at: 1s, ctl: "member update ${n3.id} --peer-urls=http://10.0.1.3:2380", via: n1}
  - {at: 2s, stop: n3}
  - {at: 3s, start: {member: n3, address: 10.0.1.3}}
  - {at: 20s, ctl: "member add n4 --peer-urls=${n4.peer} --learner", via: n1}
until: 22s
