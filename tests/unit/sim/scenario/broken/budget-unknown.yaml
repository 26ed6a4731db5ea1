# 6:9: unknown `budget` "unlimited"; known here: survivable, none
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
budget: unlimited
