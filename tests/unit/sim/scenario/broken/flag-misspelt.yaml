# 6:9: unknown flag "election-timeut"; did you mean "election-timeout"?
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
flags: {election-timeut: 500}
