version: 2
scenario: locks-under-faults
about: |
  Clients take locks, hold them for a moment and release them, while members crash and are
  partitioned. At each moment a lock has at most one holder. A client that waits keeps its place if
  the member that serves it stays up; otherwise it tries again.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 8, mix: {lock: 1}, keys: {count: 3}}
  - {clients: 2, mix: {put: 1, get: 1}, rate: 50/s}
timeline:
  - {at: 3s, crash: leader, for: 10ms..2s}
  - {at: 7s, partition: {isolate: leader}, keep: clients, for: 3s}
  - {at: 13s, transfer: n3}
  - {at: 15s, power-off: n3, for: 10ms..1s}
until: 20s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 100"}
