version: 2
scenario: etcd-single-member-loses-write
on: sim:etcd
about: |
  A cluster of one member acknowledges a write before it has fsynced its WAL, and loses the write in a
  power failure. etcd issue 14370, fixed in 3.4.21.
members: [n1]
timeline:
  - {at: 0s, disk: {member: n1, slow: 300ms}, as: slow}
  - {ctl: put a 1}
  - {power-off: n1, for: 100ms}
  - {heal: slow}
  - {after: 3s, ctl: get a}
