# 7:39: `full` is a number of bytes, for instance 100B or 4KiB, not "much"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, full: much}}
