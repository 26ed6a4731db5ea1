version: 2
scenario: races-upgrade
on: sim:etcd
about: |
  The members are stopped one after the other under load. In the case `new` they return with the binary
  from `--program new=PATH`.
members: 3
vary:
  to: [first, new]
load:
  - {clients: 3, keys: {count: 6}, rate: 10/s open, timeout: 1s,
     mix: {put: 10, delete: 3, get: 5, txn: 2, lease: 2, watch: 2, random-maintenance: 2}}
timeline:
  - {at: 400ms, rolling-restart: {member: all, program: "${to}", down: 50ms, pause: 100ms}, as: restarted}
nemesis:
  failpoints: {kinds: pause, for: 2ms..300ms}
reaches:
  - {at: failpoint}
  - {after: restarted, when: joined(all)}
avoid: known-bugs
audit: one-voter
gc: rare
until: 12s
