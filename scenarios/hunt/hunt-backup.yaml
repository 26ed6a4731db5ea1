version: 2
scenario: hunt-backup
on: sim:etcd
about: |
  One fault while a member sends a backup.
members: 1
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: snapshot save backup.db --command-timeout=1s, host: vault}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 25%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n1, "sending database snapshot to client")
avoid: known-bugs
audit: one-voter
gc: rare
