version: 2
scenario: etcd-unstarted-learner-promoted
on: sim:etcd
about: |
  The leader lists a new learner, but has not passed it to Raft yet. It finds no progress for it, considers it caught
  up, and promotes it. The quorum grows to three although the new voter has never run.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 900ms, pause: {member: n1, in: "raft.(*node).ApplyConfChange"}, for: 300ms}
  - {at: 1s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n2}
  - {ctl: "member promote ${n4.id}", via: n1, optional: true}
