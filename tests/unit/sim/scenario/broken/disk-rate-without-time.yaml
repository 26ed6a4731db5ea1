# 7:39: `rate` is bytes or bits in a second, for instance 100KiB/s or 4Mbit/s, not "1MiB"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, rate: 1MiB}}
