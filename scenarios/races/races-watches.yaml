version: 2
scenario: races-watches
on: sim:etcd
about: |
  Watches of one member are created, fall behind, catch up and are canceled, concurrently with large revisions,
  compactions and progress notifications.
members: 1
flags: {experimental-watch-progress-notify-interval: 100ms, experimental-compaction-batch-limit: 20}
load:
  - {clients: 4, keys: {count: 3}, rate: 100/s open, timeout: 1s,
     mix: {put: 40, delete: 20, random-txn: 10, random-watch: 24, random-resume: 6, random-compact: 8, kubernetes: 8,
           random-bulk: 1}}
  - {name: cache, hold: watch, clients: 2}
nemesis:
  failpoints: {for: 2ms..500ms, kinds: pause, chance: 10%, conflicts: 50%}
reaches:
  - {at: failpoint}
  - printed(n1, "finished scheduled compaction")
avoid: known-bugs
audit: one-voter
gc: rare
until: 2s
