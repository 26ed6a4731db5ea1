version: 2
scenario: storm
about: About twenty random faults, of which a few together leave the cluster without a leader for too long.
members: 5
load: {clients: 4, mix: {put: 2, get: 2}, keys: {count: 10}, rate: 5/s open}
nemesis:
  crash: {mean-every: 6s, for: 2s..15s, kinds: [once]}
  pause: {mean-every: 8s, for: 100ms..4s}
  partition: {mean-every: 8s, for: 1s..8s}
until: 45s
expect:
  - {at: end, time-without-leader: "<= 10s"}
