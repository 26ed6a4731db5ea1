version: 2
scenario: hunt-transfer
on: sim:etcd
about: |
  One fault while the leadership is transferred, between members that use TLS.
leader: n1
tls: where-possible
members: [n1, n2, n3]
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load:
  - mixed-writes
  - {name: session, hold: lease, ttl: 2s, renew-by: stream}
timeline:
  - {at: 1s, ctl: "move-leader ${n2.id} --command-timeout=1s", via: n1}
  - {at: 1500ms}
nemesis:
  failpoints: {once: 1s..1100ms, chance: 6%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - printed(n1, "leadership transfer starting")
avoid: known-bugs
audit: one-voter
gc: rare
