# 7:37: inside `repeat` a step has `after` or `when`: `at` would be the same time in each iteration
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - repeat: {times: 3, steps: [{at: 1s, stop: n1}]}
