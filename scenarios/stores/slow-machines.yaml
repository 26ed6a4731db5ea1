version: 2
scenario: stores-slow-machines
about: |
  Random slow or stalled disks, lossy links and clock skew. It finds leases and timeouts that safety depends on. It
  runs on etcd and on any store.
members: 3
load:
  - {name: register, clients: 4, mix: {put: 1, get: 2}, rate: 10/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 1, mix: {put: 1}, rate: 2/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 1s}
nemesis:
  disk: {mean-every: 6s, for: 500ms..4s, kinds: [slow, stall]}
  link: {mean-every: 6s, for: 500ms..4s, loss: 20%, delay: 0ms..300ms}
  clock: {mean-every: 6s, jump: 10s, drift: 10000ppm}
until: 15s
