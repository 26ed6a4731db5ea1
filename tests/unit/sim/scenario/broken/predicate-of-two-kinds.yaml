# 7:21: a member cannot be compared with a number
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {when: leader == 3, within: 1s}
