# 6:9: `leader` and `boot: cold` contradict each other: a cold cluster has no leader at the start
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
leader: n1
boot: cold
