version: 2
scenario: lease-and-a-clock-that-jumps
about: |
  The clock of every member runs fast, and jumps forward while clients hold leases, as after the pause of
  a virtual machine. No lease expires before its TTL has really elapsed.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 6, mix: {put: 0, lease: 1}}
timeline:
  - {at: 0s, clock: {member: all, drift: 900ppm}}
  - {every: 450ms, clock: {member: leader, forward: 5s}}
until: 20s
expect:
  - {at: end, ops-ok: ">= 10"}
