# 4:15: member "n1" is listed twice
version: 2
scenario: t
members: [n1, n1, n3]
until: 10s
