# 7:20: `wipe` and `clone` replace the disk, so they cannot be combined with another fault
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, wipe: true, slow: 1ms..2ms}}
