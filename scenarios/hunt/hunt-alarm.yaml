version: 2
scenario: hunt-alarm
on: sim:etcd
about: |
  One fault while a full database raises the NOSPACE alarm, which is then disarmed.
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300, quota-backend-bytes: 1MiB, snapshot-count: 20}
configuration: random
load: mixed-writes
timeline:
  - {at: 1s, pause: {member: all, in: "v3alarm.(*AlarmStore).Activate", within: 500ms}, for: 1us, as: alarm}
  - {at: 1s, calls: {Put: {key: large, value: {bytes: 1100000}}, timeout: 1s}, optional: true}
  - {at: 1100ms, ctl: alarm disarm --command-timeout=1s}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1200ms, chance: 4%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {at: alarm}
avoid: known-bugs
audit: one-voter
gc: rare
