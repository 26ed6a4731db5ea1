version: 2
scenario: raft-paused-leader
about: |
  The leader is paused until it has a successor, while clients renew a lease. A quiet period lets the lease run out.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 50, election-timeout: 250}
load:
  - {hold: lease, ttl: 2s, endpoints: [n2, n3]}
  - {clients: 2, mix: {put: 1, get: 2}, keys: 1, rate: 8/s open, timeout: 1s}
timeline:
  - {at: 300ms, pause: n1, for: 600ms..900ms, as: paused}
reaches:
  - {after: paused, before: paused.end, when: election(n2) or election(n3)}
avoid: known-bugs
until: 4s
