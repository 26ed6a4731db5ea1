# 6:1: key "until" is given twice
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
until: 5s
