# 3:11: a scenario's name is one word of letters, digits, `-`, `_` and `.`, at most 100
version: 2
scenario: two words
members: [n1, n2, n3]
until: 10s
