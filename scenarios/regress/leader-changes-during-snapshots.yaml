version: 2
scenario: leader-changes-during-snapshots
about: |
  A member with a slow disk often needs a snapshot, while links are slow and the leader changes at random.
  So offers, pieces and complete files of deposed leaders arrive in later terms.
members: [n1, n2, n3]
vary: {large: [1, 4194304]}
flags: {snapshot-count: 10, snapshot-catchup-entries: 1, large-snapshot-bytes: "${large}", self-check: true}
optional-flags: [snapshot-catchup-entries, large-snapshot-bytes, self-check]
load:
  - {clients: 3, mix: {put: 6, get: 1, get-serializable: 1}, keys: {count: 5}, rate: 30/s open, timeout: 500ms}
timeline:
  - {at: 0s, disk: {member: n3, slow: 20ms..150ms}, for: 20s}
  - {every: 3s..5s, link: "n1, n2 -> n3", messages: append, loss: 100%, for: 1s}
  - {every: 2s..3s, transfer: n1}
  - {every: 2s..3s, transfer: n2}
nemesis:
  crash: {mean-every: 10s, for: 100ms..1s, aim: [snapshot]}
  link: {mean-every: 3s, for: 1s..3s, delay: 50ms..300ms}
until: 20s
