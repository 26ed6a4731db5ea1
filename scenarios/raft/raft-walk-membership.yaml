version: 2
scenario: raft-walk-membership
about: |
  A quorum walk during which the membership changes, so that the absent members miss the changes.
members: 3
learners: [n4]
machines: {latency: 4ms, sync: 8ms}
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 4, experimental-snapshot-catchup-entries: 2,
        strict-reconfig-check: false}
optional-flags: [snapshot-catchup-entries]
load: {clients: 3, mix: {put: 3, get: 1}, keys: 3, rate: 25/s open, timeout: 200ms}
nemesis:
  walk: {for: 200ms..800ms, within: 1s, file-ops: 30%}
  membership: {mean-every: 500ms, kinds: [add, add-learner, never-start, promote, remove, remove-leader, transfer]}
  subsets: true
  calm: 2s
avoid: known-bugs
until: 6s
