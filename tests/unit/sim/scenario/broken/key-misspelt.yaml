# 6:1: unknown key "timelime"; did you mean "timeline"?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timelime: []
