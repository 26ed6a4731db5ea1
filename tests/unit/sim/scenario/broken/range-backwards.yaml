# 7:29: `for` ends before it begins
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, for: 5s..1s}
