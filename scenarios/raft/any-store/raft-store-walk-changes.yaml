version: 2
scenario: raft-store-walk-changes
about: |
  A quorum walk with the store's own timeouts, during which members are added, removed and wiped, and leaders hand
  over. The absent members miss these changes. It runs on any store, with the changes that its driver offers.
members: 3
load:
  - {name: once, clients: 3, mix: {put: 1}, rate: 8/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 3/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
nemesis:
  optional: true   # not every server supports wiped disks
  walk: {for: 1s..3s, within: 6s, file-ops: 30%}
  membership:
    mean-every: 2500ms
    kinds: [add, add-learner, never-start, promote, remove, remove-leader, transfer, empty-start]
  subsets: true
  calm: 2s
avoid: known-bugs
until: 18s
