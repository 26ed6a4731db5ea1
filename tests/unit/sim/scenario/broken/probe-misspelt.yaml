# 6:9: unknown key "puts"; did you mean "put"?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
probe: {puts: 1s}
