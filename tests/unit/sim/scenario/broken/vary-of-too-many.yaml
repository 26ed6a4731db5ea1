# 6:12: 1..3000 is not a range of up to 2048 cases, the lower number first
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
vary: {op: 1..3000}
