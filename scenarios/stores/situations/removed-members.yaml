version: 2
scenario: stores-removed-members
about: |
  A member is removed without hearing of it, and returns. Then the leader removes itself, and all lose power. The
  driver needs `remove` and `transfer`.
members: [n1, n2, n3, n4, n5]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 500ms, transfer: n1}
  - {after: 1s, partition: {isolate: n5}, keep: clients, for: 4s, as: cut}
  - {after: 10ms, ctl: "member remove ${n5.id}"}
  - {after: cut.end + 3s, ctl: "member remove ${n1.id}"}
  - {after: 2s, power-off: [n2, n3, n4], unsynced: random, for: 10ms..500ms, as: dark}
  - {after: dark.end + 1s}
reaches:
  - {before: cut.end, when: voters == 4}
  - {at: dark, when: voters == 3}
