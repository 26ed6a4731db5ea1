# 7:10: this step is never reached, because the timeline ends earlier (`until`)
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 12s, stop: n1}
