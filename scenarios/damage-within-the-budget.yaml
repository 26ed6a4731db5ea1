version: 2
scenario: damage-within-the-budget
about: |
  Writes are misdirected on all disks, processes are killed and the power fails, repeatedly. But no
  fault may damage more than the other members can replace: a fault that would is skipped, and
  reported as skipped. A member that finds corruption may refuse to start. No acknowledged write is
  lost.
members: [n1, n2, n3, n4, n5]
load: {clients: 3, mix: {put: 2, get: 1}, keys: {count: 20}, rate: 60/s}
timeline:
  - {every: 2s..4s, disk: {member: [n1, n2, n3], misdirect: true}, for: 1s..3s}
  - {every: 2s..5s, crash: n2, for: 500ms..1s}
  - {every: 3s..5s, power-off: leader, for: 500ms..1s}
  - {every: 5s..9s, power-off: all, for: 200ms..1s}
until: 30s
