# 7:20: `disk` needs `member`, for instance {member: n1, stall: true}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, disk: {stall: true}}
