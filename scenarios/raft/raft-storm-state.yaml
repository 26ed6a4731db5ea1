version: 2
scenario: raft-storm-state
about: |
  Power failures and disk errors while entries span several sectors, keys are deleted, history is compacted and leases
  expire. A restart then has to repair its WAL and rebuild all of that.
weight: 2
members: 3
machines: {latency: 4ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 6, experimental-snapshot-catchup-entries: 2}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 3, mix: {put: 4, delete: 2, txn: 1, get: 2}, keys: 2, values: 10B..6KiB, rate: 25/s open, timeout: 200ms}
  - {mix: {lease: 1}, rate: 1/s, timeout: 200ms}
nemesis:
  power-off: {mean-every: 800ms, for: 5ms..300ms, file-ops: 70%, aim: [write, snapshot, command, rejoin]}
  crash: {mean-every: 2s, for: 5ms..300ms, kinds: once, file-ops: 50%, aim: [snapshot, command]}
  disk: {mean-every: 2s, for: 50ms..400ms, kinds: [fail, slow, stall], aim: [write, snapshot, election]}
  partition: {mean-every: 800ms, for: 150ms..500ms, kinds: isolate, aim: [write, command]}
  commands: {mean-every: 400ms, kinds: compact}
  membership: {mean-every: 400ms, kinds: transfer}
  subsets: true
  calm: 1s
avoid: known-bugs
until: 4s
