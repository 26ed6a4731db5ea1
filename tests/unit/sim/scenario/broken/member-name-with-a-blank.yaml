# 4:19: "n 3" is not a valid name; use letters, digits, `-`, `_` and `.`
version: 2
scenario: t
members: [n1, n2, n 3]
until: 10s
