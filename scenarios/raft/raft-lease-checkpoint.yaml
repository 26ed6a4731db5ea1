version: 2
scenario: raft-lease-checkpoint
about: |
  The clocks jump beyond the five minutes after which a leader writes the remaining time of a lease to its log. The leader
  then restarts, and its successor renews the lease.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 50, election-timeout: 250, experimental-enable-lease-checkpoint: true}
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 900}}, {Put: {key: a, lease: 7}}], expect: ok}
  - {at: 100ms, clock: {member: all, forward: 301s}}
  - {at: 2s, crash: leader, for: 600ms, as: restart}
  - {at: 4s, calls: [{LeaseTimeToLive: {ID: 7, keys: true}, timeout: 1s}, {LeaseKeepAlive: {ID: 7}}, 100ms]}
reaches:
  - {at: restart, after: 100ms, when: write(n1) and not (election(n1) or election(n2) or election(n3)), optional: true}
  - {after: restart, when: election(n2) or election(n3)}
until: 5s
