version: 2
scenario: stores-wiped-disks
about: |
  Random members lose their disks and restart with empty ones, among other crashes. Each has to catch up by itself, and
  must not begin a cluster of its own. On etcd, and on a store whose driver lacks `wipe`, only the crashes remain.
members: 3
load:
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 4/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 1, mix: {put: 1}, rate: 4/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 500ms}
nemesis:
  optional: true   # not every server supports wiped disks
  membership: {mean-every: 3s, kinds: empty-start}
  crash: {mean-every: 10s, for: 10ms..2s, kinds: once, aim: [return, rejoin]}
until: 16s
