version: 2
scenario: raft-store-walk-upgrade
about: |
  A quorum walk during which one member after the other gets the version of `--program new=PATH`. Each version has to
  catch up from the other, and the new one recovers from the crashes of the old one. It runs on any store.
members: [n1, n2, n3]
load:
  - {name: once, clients: 3, mix: {put: 1}, rate: 8/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 3/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 2s}
  - {when: running(n1), within: 20s, restart: {member: n1, program: new, by: crash, down: 10ms}}
  - {at: 7s}
  - {when: running(n2), within: 20s, restart: {member: n2, program: new, by: crash, down: 10ms}}
  - {at: 13s}
  - {when: running(n3), within: 20s, restart: {member: n3, program: new, by: crash, down: 10ms}}
nemesis:
  walk: {for: 500ms..2500ms, within: 10s}
  calm: 1s
avoid: known-bugs
until: 20s
