version: 2
scenario: hunt-downgrade
on: sim:etcd
about: |
  One fault while a cluster validates, enables and cancels a downgrade.
leader: n1
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20, experimental-downgrade-check-time: 100ms}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: downgrade validate previous}
  - {ctl: downgrade enable previous}
  # From 3.6 on, a leader lowers the cluster version only after its election, and then every 4s.
  - {ctl: "move-leader ${n2.id} --command-timeout=1s", via: n1}
  - {after: 150ms, ctl: downgrade cancel}
  - {after: 500ms}
nemesis:
  failpoints: {once: 1s..1400ms, chance: 0.5%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(all, "ready to downgrade")
avoid: known-bugs
audit: one-voter
gc: rare
