# 7:39: `fail` needs `op`, for instance {op: sync, count: 1}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, fail: {count: 1}}}
