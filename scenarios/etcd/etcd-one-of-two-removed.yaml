version: 2
scenario: etcd-one-of-two-removed
on: sim:etcd
about: |
  The leader of two voters is removed, and stops. The other one loses power before the commit is on its disk.
  After its restart it needs the vote of the removed member. etcd's Raft library warns of such removals. Up to 3.6 this
  also happens just after that member has applied the removal; 3.7 then finds it in its database.
members: [n1, n2]
leader: n1
timeline:
  - {at: 0s, link: n1 -> n2, delay: 300ms, for: 1s}   # the response overtakes the commit
  - {at: 0s, ctl: "member remove ${n1.id}", via: n1}
  - {power-off: n2, for: 2s}
until: 3s
settle: 10s
