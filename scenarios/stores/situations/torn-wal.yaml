version: 2
scenario: stores-torn-wal
about: |
  All members lose power while they write entries of several sectors. Each has to cut a torn entry off its log.
members: [n1, n2, n3]
load: {name: once, clients: 4, mix: {put: 1}, values: 2KiB..8KiB, rate: 40/s, keys: {count: 100000}, timeout: 1s}
timeline:
  - {at: 500ms, disk: {member: all, slow: 40ms, tear: 100%}, for: 1s}
  - {at: 1200ms, power-off: all, for: 10ms, as: dark}
reaches:
  - {at: dark, after: 1100ms, when: write(n1) or write(n2) or write(n3), optional: if-hidden}
until: 1500ms
