# 7:21: step has both `at` and `after`; choose one
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, after: 2s, stop: n1}
