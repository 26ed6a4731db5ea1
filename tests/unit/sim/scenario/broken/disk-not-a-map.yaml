# 7:20: `disk` is a map of keys, not text
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: n1}
