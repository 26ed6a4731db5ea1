version: 2
scenario: hunt-downgrade-binaries
on: sim:etcd
about: |
  One fault while the members get the previous minor version from `--program old=PATH`, one after the other, and are
  then upgraded again.
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20, experimental-downgrade-check-time: 100ms}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: downgrade validate previous}
  - {ctl: downgrade enable previous}
  - {after: 6s, rolling-restart: {member: all, program: old, down: 50ms, pause: 100ms}}
  - {after: 1s, rolling-restart: {member: all, program: first, down: 50ms, pause: 100ms}}
  - {after: 500ms}
nemesis:
  failpoints: {once: 2s..12s, chance: 0.03%, for: 100ms..500ms}   # longer than `down`
reaches:
  - {at: failpoint}
  - printed(all, "ready to downgrade")
  - {after: 6s, when: not running(n3)}
avoid: known-bugs
audit: one-voter
gc: rare
