version: 2
scenario: hashicorp-endless-transfer
on: sim:store
about: |
  The leader of hashicorp/raft tries twice to hand over to a member that is down, and loses its quorum meanwhile. When
  it is elected again, it rejects every write.
members: [n1, n2, n3]
probe: {put: 200ms}
timeline:
  - {at: 500ms, transfer: n1}
  - {at: 2s, crash: n3, for: 18s}
  - {at: 13s, transfer: n3}
  - {after: 100ms, transfer: n3}
  - {at: 14500ms, partition: {isolate: n1}, for: 1s}
until: 21s
