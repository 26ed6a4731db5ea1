# 7:51: `for` needs something that can be undone: a start, stop, crash, power-off, pause, partition, link, expire-certificate, or a fault of a disk, clock or CPU
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1, wipe: true}, for: 1s}
