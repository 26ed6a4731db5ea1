version: 2
scenario: etcd-stalled-leader-renews-lease
on: sim:etcd
about: |
  The leader's disk stalls. A new leader revokes a lease, and the old one still renews it. etcd issue
  15247, fixed in 3.4.31 and 3.5.13.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: {LeaseGrant: {ID: 7, TTL: 60}}}
  - {after: 500ms, disk: {member: n1, stall: true}, as: stalled}   # earlier, the grant's fsync blocks reads
  - {ctl: put a 1, via: n1}
  - {when: leader != n1 and leader != none, within: 15s}
  - {via: leader, calls: {LeaseRevoke: {ID: 7}}}
  - {via: n1, calls: [{LeaseKeepAlive: {ID: 7}}, 1s]}
  - {heal: stalled}
