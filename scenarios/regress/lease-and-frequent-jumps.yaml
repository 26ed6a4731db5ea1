version: 2
scenario: lease-and-frequent-jumps
about: |
  The clock of the leader jumps forward several times while a client holds a lease, as on a virtual
  machine that is often paused. No lease expires before its TTL has really elapsed.
members: [n1]
load:
  - {clients: 6, mix: {put: 0, lease: 1}}
timeline:
  - {every: 250ms, clock: {member: n1, forward: 5s}}
until: 20s
expect:
  - {at: end, ops-ok: ">= 10"}
