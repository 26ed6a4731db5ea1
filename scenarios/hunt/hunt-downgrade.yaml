version: 1
scenario: hunt-downgrade
about: |
  One fault while a cluster validates, enables and cancels a downgrade. In the case `swapped`, the members really get
  the previous minor version from `--program old=PATH`, one after the other, and are then upgraded again.
vary:
  binaries:
    kept: {once: 1s..1400ms, chance: 0.5%}
    swapped: {once: 2s..12s, chance: 0.03%}
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300, snapshot-count: 20, experimental-downgrade-check-time: 100ms}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, ctl: downgrade validate previous}
  - {ctl: downgrade enable previous}
  - {if: binaries == kept, after: 250ms, ctl: downgrade cancel}
  - {if: binaries == swapped, after: 6s, rolling-restart: {member: all, program: old, down: 50ms, pause: 100ms}}
  - {if: binaries == swapped, after: 1s, rolling-restart: {member: all, program: first, down: 50ms, pause: 100ms}}
  - {after: 500ms}
nemesis:
  failpoints: {once: "${once}", chance: "${chance}", for: 100ms..500ms}   # longer than `down`
avoid: known-bugs
audit: full
