version: 2
scenario: mix
about: |
  The fixed mix that the benchmark of the simulator measures: 60 s with about 300 requests and 20 faults.
members: 3..5
load:
  - clients: 3
    mix: {put: 40, get: 40, delete: 10, txn: 10}
    keys: {count: 10}
    rate: 5/s open
nemesis:
  crash: {mean-every: 12s, for: 10ms..4s}
  power-off: {mean-every: 15s, for: 10ms..4s}
  partition: {mean-every: 12s, for: 100ms..6s}
  link: {mean-every: 15s, for: 1s..8s, loss: 20%, delay: 0ms..80ms}
  disk: {mean-every: 15s, for: 200ms..4s}
until: 60s
