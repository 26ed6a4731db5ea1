# 7:21: expected one member: a name, `leader` or `follower`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {when: disk-ops(all) == 3, within: 1s}
