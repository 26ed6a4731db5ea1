# 7:39: unknown property "ip"; did you mean "id"?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, ctl: "member remove ${n1.ip}"}
