version: 2
scenario: raft-store-walk
about: |
  A quorum walk with the store's own timeouts. The member that links two quorums has often just caught up, and crashes
  at one of its first file operations. It runs on any store.
vary: {members: [3, 5]}
members: "${members}"
load:
  - {name: once, clients: 3, mix: {put: 1}, rate: 8/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 3/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
nemesis:
  walk: {for: 500ms..2500ms, within: 10s}
  calm: 1s
avoid: known-bugs
until: 20s
