version: 2
scenario: avoid-single-member-loses-write
on: sim:etcd
about: Run three members.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, disk: {member: n1, slow: 300ms}, as: slow}
  - {ctl: put a 1}
  - {power-off: n1, for: 100ms}
  - {heal: slow}
  - {after: 3s, ctl: get a}
