# 4:19: "leader" is a reserved word and cannot name a member
version: 2
scenario: t
members: [n1, n2, leader]
until: 10s
