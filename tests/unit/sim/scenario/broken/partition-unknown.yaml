# 7:26: unknown key "islate"; did you mean "isolate"?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, partition: {islate: n1}}
