# 7:38: `offset` needs `file`, for instance {file: wal, offset: 100}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, rot: {offset: 100}}}
