# 6:23: case "b" has no value for "x", but "a" has
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
vary: {v: {a: {x: 1}, b: {}}}
