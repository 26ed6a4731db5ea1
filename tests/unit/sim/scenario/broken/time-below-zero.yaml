# 7:10: `at` is a duration, for instance 5s or 300ms, not "-5s"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: -5s, stop: n1}
