# 7:20: `link` goes from a member to a member: `n1 -> n2`, or both ways: `n1 <-> n2`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1, loss: 5%}
