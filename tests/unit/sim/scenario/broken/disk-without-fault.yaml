# 7:20: `disk` needs a fault: fail, lie, rot, flip, misdirect, stale, short-reads, full, copy-on-write, slow, rate, stall, drop, tear, trash, names, wipe or clone
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {member: n1}}
