version: 2
scenario: restarts-from-an-old-copy
about: |
  A member starts with an older copy of its directory and is refused. Each start has a higher boot
  number, so the others would accept one of the next starts, for instance by a service manager,
  although entries and votes are missing. So the member remembers the refusal.
members: [n1, n2, n3]
leader: n1
probe: {put: 200ms}
timeline:
  - {at: 2s, stop: n3, as: down}
  - {after: down, save-dir: n3, as: copy}
  - {after: copy + 500ms, start: n3}
  - {at: 5s, power-off: n3}
  - {at: 6s, start: {member: n3, dir: copy}, expect: {exit: 1, log: [earlier state], within: 1s}}
  - {at: 7s, start: n3, expect: {exit: 1, log: [earlier state], within: 1s}}
  - {at: 8s, start: n3, expect: {exit: 1, log: [earlier state], within: 1s}}
until: 10s
expect:
  - {during: 0s .. 10s, writes: must}
settle: none
