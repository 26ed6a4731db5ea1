version: 1
scenario: hunt-downgrade
about: |
  One fault while a cluster validates, enables and cancels a downgrade.
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20, experimental-downgrade-check-time: 100ms}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: downgrade validate previous}
  - {ctl: downgrade enable previous}
  - {after: 250ms, ctl: downgrade cancel}
  - {after: 500ms}
nemesis:
  failpoints: {once: 1s..1400ms, chance: 0.5%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(all, "ready to downgrade")
avoid: known-bugs
audit: one-voter
gc: rare
