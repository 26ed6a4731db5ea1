version: 2
scenario: long
about: Ten minutes of five members with random faults and few requests.
members: 5
load: {clients: 3, mix: {put: 1, get: 1}, keys: {count: 10}, rate: 5/s open}
nemesis:
  crash: {mean-every: 30s, for: 100ms..4s, kinds: [once]}
  partition: {mean-every: 30s, for: 100ms..6s}
until: 10m
