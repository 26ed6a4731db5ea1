version: 2
scenario: races-leases
on: sim:etcd
about: Leases are granted, renewed and revoked, and expire with their locks, while the leader changes.
members: [n1, n2, n3]
leader: n1
flags: {heartbeat-interval: 50, election-timeout: 500}   # allows leases of 1 s
load:
  - {clients: 4, keys: {count: 4}, rate: 30/s open, timeout: 1s,
     mix: {random-lease: 12, lease: 4, random-put: 4, get: 4, delete: 1, lock: 1, random-election: 1}}
  - {name: session, hold: lease, ttl: 2s, renew-by: stream, clients: 2}
nemesis:
  membership: {mean-every: 2s, kinds: transfer}
  crash: {mean-every: 4s, for: 10ms..200ms, kinds: once}
  failpoints: {conflicts: 50%}
reaches:
  - {at: failpoint}
  - election(n1) or election(n2) or election(n3)
avoid: known-bugs
audit: one-voter
gc: rare
until: 4500ms
