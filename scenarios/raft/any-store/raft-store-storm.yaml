version: 2
scenario: raft-store-storm
about: |
  Faults aimed at elections, at returning members and at their file operations, and disk errors. Membership changes,
  leadership transfers and wiped disks are added where the store offers them. It runs on any store.
members: 3
load:
  - {name: once, clients: 3, mix: {put: 1}, rate: 8/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 3/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
nemesis:
  optional: true   # not every server supports wiped disks
  partition: {mean-every: 3s, for: 500ms..4s, aim: [election, rejoin, change]}
  crash: {mean-every: 4s, for: 10ms..2s, kinds: once, file-ops: 50%, aim: [election, return, rejoin, change]}
  power-off: {mean-every: 4s, for: 10ms..2s, file-ops: 50%, aim: [election, return, rejoin, change]}
  pause: {mean-every: 8s, for: 500ms..3s, file-ops: 50%, aim: [election, rejoin]}
  disk: {mean-every: 6s, for: 200ms..2s, kinds: fail, aim: [election, return, rejoin, change]}
  membership:
    mean-every: 4s
    kinds: [add, add-learner, never-start, promote, remove, remove-leader, remove-unheard, transfer, empty-start]
  subsets: true
  calm: 3s
avoid: known-bugs
until: 16s
