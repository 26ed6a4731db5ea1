# 7:39: `rate` is 0: write `stall: true`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, rate: 0/s}}
