# 7:36: `loss` is a share from 0% to 100%, for instance 5% or 0.1%, not "5"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, link: n1 -> n2, loss: 5}
