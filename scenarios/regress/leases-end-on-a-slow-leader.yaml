version: 2
scenario: leases-end-on-a-slow-leader
about: |
  The leader's process runs for only 20 ms at a time, with pauses of 400 ms, and is busy with locks then. It
  cannot tell the pauses from jumps of its clock, but leases of 2 s still have to end.
members: [n1]
load:
  - {clients: 6, mix: {put: 0, lease: 1}}
  - {clients: 10, mix: {put: 0, lock: 1}, keys: {count: 1000}, rate: 100/s open}
timeline:
  - {every: 420ms, pause: n1, for: 400ms}
until: 15s
expect:
  - {at: end, served: {load-1: ">= 50%"}}
