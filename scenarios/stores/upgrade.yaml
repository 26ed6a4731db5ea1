version: 2
scenario: stores-upgrade
about: |
  A rolling upgrade under load to the version of `--program new=PATH`, the leader last. Then all members lose power, so
  that the new version has to read what both have written. It runs on etcd, and on any store whose driver has `status`.
members: 3
load:
  - {name: register, clients: 2, mix: {put: 1, get: 2}, rate: 4/s, keys: {count: 2}, timeout: 2s}
  - {name: once, clients: 1, mix: {put: 1}, rate: 3/s, keys: {count: 10000}, timeout: 2s}
probe: {put: 1s}
timeline:
  - {at: 3s, rolling-restart: {member: all, program: new, down: 1s, pause: 2s}}
  - {after: 3s, power-off: all, for: 500ms, as: off}
  - {after: off.end + 4s}
