version: 2
scenario: raft-storm
about: |
  Many short faults of all kinds, aimed at the steps of Raft, with fast elections and frequent snapshots.
weight: 2
members: 3
learners: [n4]
machines: {latency: 6ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false}
optional-flags: [snapshot-catchup-entries]
load:
  - {clients: 3, mix: {put: 1, get: 1}, keys: 2, rate: 30/s open, timeout: 200ms}
  - {hold: lease, ttl: 2s}
  - {hold: watch, clients: 3}
nemesis:
  partition: {mean-every: 400ms, for: 150ms..600ms, aim: [election, vote, write, commit, change, rejoin]}
  link: {mean-every: 400ms, for: 50ms..400ms, messages: all, reset: true, aim: [campaign, election, change, return]}
  pause: {mean-every: 1s, for: 50ms..500ms, file-ops: 40%, aim: [election, commit, snapshot]}
  crash: {mean-every: 1500ms, for: 5ms..300ms, kinds: once, file-ops: 30%, aim: [vote, truncate, snapshot, change]}
  power-off: {mean-every: 1500ms, for: 5ms..300ms, file-ops: 30%, aim: [vote, ack, truncate, snapshot, change]}
  membership: {mean-every: 250ms, kinds: transfer}
  subsets: true
  calm: 1s
avoid: known-bugs
until: 4s
checkpoint: {at: 0s, seeds: 16}
