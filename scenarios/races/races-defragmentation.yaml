version: 2
scenario: races-defragmentation
on: sim:etcd
about: A member is defragmented concurrently with writes, reads, hashes and backups, and may then restart.
members: 1
flags: {heartbeat-interval: 40, election-timeout: 200}
load:
  - {clients: 4, keys: {count: 8}, values: 10B..2KiB, rate: 80/s open, timeout: 1s, session: fresh,
     mix: {put: 20, delete: 6, txn: 6, get: 8, list: 4, lease: 2, random-maintenance: 5, random-compact: 1}}
nemesis:
  crash: {mean-every: 3s, for: 10ms..50ms, kinds: once}   # not in each run, because a restart hides a deadlock
  commands: {mean-every: 400ms, kinds: defragment}
  failpoints: {for: 2ms..500ms, conflicts: 50%}
reaches:
  - {at: failpoint}
  - printed(n1, "starting defragment")
avoid: known-bugs
audit: one-voter
gc: rare
until: 3s
