version: 2
scenario: random-faults
on: sim:etcd
about: The workers of one-leader.yaml under random faults, which hit both them and the members.
members: [n1, n2, n3]
known-stalls: warn
apps:
  worker: {instances: 3, ready: "^started", leads: "^leading", yields: "^following"}
nemesis:
  crash: {mean-every: 15s, for: 1s..5s}
  pause: {mean-every: 15s, for: 1s..10s}
  partition: {mean-every: 5s, for: 3s..12s}
until: 30s
expect:
  - {at: end, most-leaders: {worker: "<= 1"}}
