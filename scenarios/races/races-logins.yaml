version: 2
scenario: races-logins
on: sim:etcd
about: Users authenticate, and their roles and passwords change, while a follower installs a snapshot and restarts.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 8, election-timeout: 500, bcrypt-cost: 4}
load:
  - {clients: 4, keys: {count: 4}, rate: 15/s open, timeout: 1s,
     mix: {random-login: 6, random-users: 3, random-auth: 2, random-put: 5, random-range: 8, random-lease: 1}}
timeline:
  - {at: 900ms, partition: {isolate: n3}, keep: clients, for: 700ms}
  - {at: 910ms, calls: {Put: {key: filler}, times: 12, at-once: 4, timeout: 300ms}, via: n1}
  - {at: 1500ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 1601ms, link: n3 <-> all, reset: true, for: 1ms}
nemesis:
  crash: {mean-every: 4s, for: 10ms..50ms, kinds: once}   # not in each run, because a restart hides a deadlock
  commands: {mean-every: 200ms, for: 2s..3s, kinds: [authentication, users]}
  failpoints: {conflicts: 50%}
reaches:
  - {at: failpoint}
  - printed(all, "enabled authentication")
  - printed(n3, "applied snapshot")
avoid: known-bugs
audit: one-voter
gc: rare
until: 3500ms
