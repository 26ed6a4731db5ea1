# 7:29: `via` belongs to `ctl`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, via: n2}
