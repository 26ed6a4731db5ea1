# 8:13: unknown label "dwon"; known here: down
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, as: down}
  - {after: dwon, start: n1}
