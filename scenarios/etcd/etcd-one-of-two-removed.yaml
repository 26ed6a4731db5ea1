version: 1
scenario: etcd-one-of-two-removed
about: |
  The leader of two voters is removed, and stops. The other one loses its power before the commit is on its disk.
  After its restart it needs the vote of the removed member. etcd's Raft library warns of such removals.
members: [n1, n2]
leader: n1
timeline:
  - {at: 0s, ctl: "member remove ${n1.id}", via: n2}
  - {power-off: n2, for: 1s}
until: 2s
settle: 10s
