# 7:40: `clone` takes the name of the member whose disk is copied
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, clone: leader}}
