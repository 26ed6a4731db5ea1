# 7:23: `voters` is a number or a comparison, for instance 2 or ">= 2", not "three"
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {at: end, voters: three}
