# 7:14: `within` belongs to `when`; for what a step should take there is `expect: {took: ..}`
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {within: 5s}
