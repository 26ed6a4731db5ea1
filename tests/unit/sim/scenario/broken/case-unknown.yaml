# 8:18: unknown case "fats"; known here: slow, fast
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
vary: {v: {slow: {}, fast: {}}}
timeline:
  - {at: 1s, if: v == fats, stop: n1}
