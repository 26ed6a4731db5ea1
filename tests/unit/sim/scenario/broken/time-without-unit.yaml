# 7:10: "5" needs a unit, for instance 5s or 5ms
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 5, stop: n1}
