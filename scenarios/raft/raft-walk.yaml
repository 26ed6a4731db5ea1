version: 2
scenario: raft-walk
about: |
  A quorum walk with fast elections and frequent snapshots: only a bare quorum runs, and gives way to another.
members: 3..5
machines: {latency: 4ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 3, mix: {put: 3, get: 1}, keys: 3, rate: 30/s open, timeout: 200ms}
  - {hold: watch, clients: 2}
nemesis:
  walk: {for: 100ms..600ms, within: 1500ms}
  subsets: true
  calm: 1s
avoid: known-bugs
until: 5s
