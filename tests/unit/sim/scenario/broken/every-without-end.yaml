# 6:13: a recurring step needs `until`, the time at which the timeline ends
version: 2
scenario: t
members: [n1]
timeline:
  - {every: 5s, ctl: get x}
