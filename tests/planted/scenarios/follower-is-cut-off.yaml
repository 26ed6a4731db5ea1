version: 2
scenario: follower-is-cut-off
about: |
  A follower without a leader still answers its clients, or ends their calls.
members: [n1, n2, n3]
leader: n1
until: 14s
load: {hold: watch, require-leader: true, endpoints: [n3]}
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 1s, partition: {isolate: n3}, keep: clients}
  - {at: 4s, via: n3, calls: {Put: {key: a}, timeout: 9s}}
  - {at: 4s, via: n3, calls: {Range: {key: a, serializable: true}, timeout: 2s}}
