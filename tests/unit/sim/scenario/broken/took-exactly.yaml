# 7:41: `took` must be a range, for instance 4.9s..5.1s or "<= 5s", because no time is met exactly
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: get x, expect: {took: 5s}}
