# 7:18: `if` chooses by the cases of `vary`, and this scenario has none
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, if: a == b, stop: n1}
