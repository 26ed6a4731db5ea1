# 6:7: `vary` gives cases to up to 4 names, for instance {timeout: [500, 1000]}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
vary: [a, b]
