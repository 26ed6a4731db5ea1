# 6:9: `repeat` is a step: timeline: [{repeat: {times: 3, steps: [...]}}]
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
repeat: {times: 3, steps: []}
