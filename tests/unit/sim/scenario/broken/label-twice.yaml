# 8:28: label "a" is taken by the step at line 7
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, as: a}
  - {at: 2s, stop: n2, as: a}
