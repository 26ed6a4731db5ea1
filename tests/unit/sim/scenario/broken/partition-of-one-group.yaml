# 7:25: `partition` needs two groups or more, for instance [[n1], [n2, n3]], or one of isolate, bridge, ring: {isolate: n1}
version: 2
scenario: t
members: [n1, n2, n3]
until: 10s
timeline:
  - {at: 1s, partition: [[n1, n2]]}
