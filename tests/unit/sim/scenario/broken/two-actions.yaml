# 7:31: step has both `stop` and `start`; a step can have only one action
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, stop: n1, start: n2}
