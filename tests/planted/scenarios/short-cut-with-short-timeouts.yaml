version: 2
scenario: short-cut-with-short-timeouts
about: |
  The leader is cut off for ten election timeouts, which are short. It has to step down after two of them.
members: [n1, n2, n3]
leader: n1
flags: {election-timeout: 100, heartbeat-interval: 10}
timeline:
  - {at: 1s, partition: {isolate: n1}, for: 1s}
until: 3s
