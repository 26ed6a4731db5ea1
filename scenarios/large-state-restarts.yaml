version: 2
scenario: large-state-restarts
about: |
  Members with several megabytes of keys crash and have disk faults. A restarted member replays its WAL from the disk,
  and frees its keys before it loads a received snapshot. So does a member that serves clients after a partition.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 80, experimental-snapshot-catchup-entries: 5, log-memory-bytes: 4096, wal-segment-bytes: 500000}
optional-flags: [snapshot-catchup-entries, log-memory-bytes, wal-segment-bytes]
load:
  - {clients: 2, mix: {put: 1}, keys: 20, values: 32KiB..48KiB, rate: 30/s}
  - {clients: 2, mix: {get: 2, get-serializable: 2, txn: 1, lease: 1, watch: 1}, keys: 20, rate: 10/s}
timeline:
  - {at: 5500ms, crash: n3, for: 3500ms}
  - {at: 11s, partition: {isolate: n2}, keep: clients, for: 4s}
nemesis:
  crash: {mean-every: 6s, for: 10ms..1s, aim: [snapshot, start]}
  power-off: {mean-every: 8s, for: 10ms..1s, aim: [snapshot, start]}
  disk: {mean-every: 4s, for: 100ms..1s, aim: [snapshot, start]}
until: 18s
