version: 2
scenario: large-reads-and-deletions
about: |
  Clients read all keys at once and delete all keys at once while others write. Members do this work in steps of a few
  keys. Between the steps the leader changes, members are killed or lose power, snapshots are taken, and old revisions
  are compacted. Still, a read returns the state of one revision, and a deletion is visible either completely or not at
  all.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 4, snapshot-count: 100, experimental-snapshot-catchup-entries: 20}
optional-flags: [snapshot-catchup-entries, max-turn-keys]
load:
  - {clients: 6, mix: {put: 60, get: 5, list: 6, clear: 1}, rate: 400/s, keys: {count: 60}, values: 10B..2KiB}
  - {clients: 2, mix: {put: 30, delete: 2, list: 2, clear: 1}, keys: {count: 200}, rate: 200/s}
timeline:
  - {at: 1s, compact: newest, expect: ok}
  - {at: 2s, transfer: n2, expect: ok}
  - {at: 3s, power-off: leader, for: 500ms, as: first}
  - {after: first.end + 1s, crash: others, for: 300ms, as: second}
  - {after: second.end + 1s, compact: newest - 20}
  - {after: 500ms, power-off: all, for: 1s, as: dark}
  - {after: dark.end + 1s}
  - {when: leader != none, within: 10s}
  - {compact: newest, as: last}
  - {after: last + 50ms, crash: leader, for: 2s}
until: 15s
