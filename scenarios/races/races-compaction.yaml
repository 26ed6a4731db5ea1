version: 2
scenario: races-compaction
on: sim:etcd
about: |
  Compactions in small batches overlap each other, deletions, reads of old revisions, watches that catch up, and the
  comparison of hashes.
members: [n1, n2, n3]
flags: {experimental-compaction-batch-limit: 2, experimental-corrupt-check-time: 1s, auto-compaction-retention: 1s}
load:
  - {clients: 4, keys: {count: 4}, rate: 80/s open, timeout: 1s,
     mix: {put: 20, delete: 12, txn: 4, get: 4, random-range: 6, random-compact: 5, random-watch: 4, random-resume: 2,
           random-maintenance: 3, kubernetes: 4}}
  - {name: cache, hold: watch, clients: 2}
nemesis:
  commands: {mean-every: 500ms, kinds: compact}
  crash: {mean-every: 2s, for: 10ms..200ms, kinds: once}
  failpoints: {for: 2ms..500ms, conflicts: 50%}
reaches:
  - {at: failpoint}
  - printed(all, "finished scheduled compaction")
avoid: known-bugs
audit: one-voter
gc: rare
until: 2500ms
