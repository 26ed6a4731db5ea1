# 7:21: `keys` is a map from keys to values, for instance {color: blue}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
expect:
  - {at: end, keys: [color]}
