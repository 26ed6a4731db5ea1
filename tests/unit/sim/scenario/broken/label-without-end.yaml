# 8:13: "a" has no end: its step has no `for`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, as: a}
  - {after: a.end, start: n1}
