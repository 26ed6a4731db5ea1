# 7:19: did you mean "=="?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {when: leader = n1, within: 1s}
