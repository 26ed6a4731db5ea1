version: 2
scenario: races-restore
on: sim:etcd
about: A backup is taken under load, all members are lost, and a new cluster starts from the backup.
members: 3
load:
  - {clients: 3, keys: {count: 6}, rate: 30/s open, timeout: 1s,
     mix: {put: 10, delete: 3, get: 5, txn: 2, lease: 2, random-compact: 1}}
nemesis:
  recovery: {mean-every: 700ms, kinds: restore}
  failpoints: {for: 2ms..500ms}
reaches:
  - {at: failpoint}
  - printed(all, "setting.*cluster version|starting local member")
avoid: known-bugs
audit: one-voter
gc: rare
until: 5s
