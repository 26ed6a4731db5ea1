# 7:39: "10" needs a unit, for instance 10s or 10ms
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, slow: 10}}
