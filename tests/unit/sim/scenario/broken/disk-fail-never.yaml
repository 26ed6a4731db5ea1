# 7:57: `count` is a number from 1 to 1000000000, not "0"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, fail: {op: sync, count: 0}}}
