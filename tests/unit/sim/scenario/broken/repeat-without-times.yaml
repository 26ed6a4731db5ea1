# 7:13: `repeat` is a map: {times: 3, steps: [...]}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - repeat: [{at: 1s, stop: n1}]
