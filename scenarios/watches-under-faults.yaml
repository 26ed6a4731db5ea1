version: 2
scenario: watches-under-faults
about: |
  Clients watch all keys while members crash, are partitioned and compact their history. A watch
  moves to another member and continues there, so that it receives each event once and misses none.
  It is canceled only if events that it still needs are compacted.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 5, mix: {put: 40, delete: 8, clear: 1, watch: 1}, keys: {count: 20}, rate: 200/s open, values: 20B..2KiB}
  - {clients: 4, mix: {put: 1, watch: 1}, keys: {count: 5}}
  - {clients: 1, mix: {put: 4, watch: 1}, rate: 5/s open, session: fresh, values: 20B..90KiB}
timeline:
  - {at: 2s, crash: leader, for: 10ms..2s}
  - {at: 5s, partition: {isolate: leader}, keep: clients, for: 2s}
  - {at: 6s, compact: newest - 100, as: first}
  - {at: 9s, crash: [n2, n3], for: 10ms..1s}
  - {at: 12s, compact: newest}
  - {at: 13s, power-off: n2, for: 10ms..1s}
  - {at: 15s, transfer: n3}
until: 18s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 500"}
