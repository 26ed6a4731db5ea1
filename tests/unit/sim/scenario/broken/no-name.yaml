# 2:1: `scenario` is missing: the scenario's name
version: 2
members: [n1, n2, n3]
until: 10s
