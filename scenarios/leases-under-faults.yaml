version: 2
scenario: leases-under-faults
about: |
  Clients take leases for their keys, renew them a few times, and let them expire, while leaders
  crash, pause or are partitioned. A lease never expires within its TTL of the last renewal, even
  if another member leads by then. A new leader may let it live longer.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 6, mix: {put: 0, lease: 1}}
  - {clients: 3, mix: {put: 3, get: 5, delete: 1}, keys: {count: 10}, rate: 60/s}
timeline:
  - {at: 3s, crash: leader, for: 10ms..2s}
  - {at: 7s, partition: {isolate: leader}, keep: clients, for: 3s}
  - {at: 12s, pause: leader, for: 1s..3s}
  - {at: 17s, transfer: n3}
  - {at: 19s, crash: [n1, n2], for: 10ms..1s}
until: 25s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 300"}
