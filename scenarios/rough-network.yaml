version: 2
scenario: rough-network
about: |
  All links lose, delay, duplicate and reorder messages while leadership is transferred and leaders
  crash or are cut off. Late, duplicate and reordered messages must do no harm, and the cluster
  recovers as soon as the network does.
members: [n1, n2, n3, n4, n5]
leader: n1
load:
  - {clients: 3, mix: {put: 3, get: 3, get-serializable: 1, delete: 1}, keys: {count: 20, skew: zipf 1.1}, rate: 60/s}
  - {clients: 2, mix: {get: 4, put: 1}, endpoints: [n4, n5], rate: 40/s}
timeline:
  - {at: 1s, link: members <-> members, loss: 15%, delay: 1ms..120ms, duplicate: 10%, reorder: 15%, as: rough}
  - {every: 3s..5s, transfer: n2}
  - {every: 4s..7s, transfer: n3}
  - {every: 6s..9s, partition: {isolate: leader}, keep: clients, for: 1500ms..3s}
  - {at: 9s, crash: leader, for: 10ms..1s}
  - {at: 16s, power-off: n4, for: 10ms..100ms}
  - {at: 21s, crash: [n2, n3], for: 10ms..400ms}
  - {at: 30s, heal: rough}
until: 45s
expect:
  - {at: end, voters: 5, quorum: 3, ops-ok: ">= 500"}
