# 7:34: `error` and `outcome: ok` contradict each other
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: get x, expect: {error: no, outcome: ok}}
