# 7:23: this belongs to an interval (`during`), not to the end
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {at: end, writes: must}
