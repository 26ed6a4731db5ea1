# 7:29: unknown member "n4"; known here: n1, n2, n3
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n4, stall: true}}
