version: 2
scenario: raft-storm-failpoints
on: sim:etcd
about: |
  Pauses and crashes inside etcd's functions for the log, snapshots and applying, among other faults.
members: 3
machines: {latency: 3ms, sync: 5ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 3, mix: {put: 3, get: 1}, keys: 2, rate: 30/s open, timeout: 200ms}
  - {hold: watch, clients: 2}
nemesis:
  failpoints: {chance: 4%, for: 10ms..500ms}
  partition: {mean-every: 1s, for: 300ms..800ms, kinds: isolate}
  link: {mean-every: 500ms, for: 1ms..10ms, reset: true}
  crash: {mean-every: 1s, for: 5ms..100ms, kinds: once}
  subsets: true
  calm: 1s
avoid: known-bugs
until: 4s
