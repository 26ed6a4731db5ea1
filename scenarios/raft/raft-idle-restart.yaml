version: 2
scenario: raft-idle-restart
about: |
  An idle cluster has compacted its newest revision, which was a deletion, and has a lease that nobody renews. The leader
  restarts, so one member rebuilds this state from its disk and another has to expire the lease.
members: [n1, n2, n3]
leader: n1
boot: quick
flags: {heartbeat-interval: 50, election-timeout: 250}
timeline:
  - {at: 0s, calls: [{Put: {key: a}}, {Put: {key: b}}, {DeleteRange: {key: b}}, {Compact: {revision: 4}}], expect: ok}
  - {at: 1100ms, calls: {LeaseGrant: {ID: 7, TTL: 1}}, expect: ok}
  - {after: 10ms, crash: n1, for: 400ms, as: restart}
  - {at: 4500ms, calls: {LeaseRevoke: {ID: 7}}, expect: {error: lease not found}}
reaches:
  - {at: restart, when: 'leader == n1 and printed(n1, "finished scheduled compaction")', optional: if-hidden}
  - {after: restart, when: election(n2) or election(n3)}
until: 4600ms
