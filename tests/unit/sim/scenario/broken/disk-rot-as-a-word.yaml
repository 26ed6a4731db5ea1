# 7:38: `rot` is `true` or a map, for instance {file: wal}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, rot: wal}}
