version: 2
scenario: etcd-member-change-not-stored
on: sim:etcd
about: |
  A learner is promoted, and the databases still have it as a learner. Only the simulator reads them. etcd issue 19557.
members: [n1]
learners: [n2]
timeline:
  - {at: 500ms, ctl: "member promote ${n2.id}", expect: ok}
until: 1s
