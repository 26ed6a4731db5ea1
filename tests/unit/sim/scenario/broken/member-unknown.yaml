# 7:21: unknown member "n5"; known here: n1, n2, n3
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, crash: n5}
