# 7:40: `stall` can only be `true`; otherwise leave it out
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, stall: false}}
