# 6:12: 1..2000 is not a range of up to 1024 cases, the lower number first
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
vary: {op: 1..2000}
