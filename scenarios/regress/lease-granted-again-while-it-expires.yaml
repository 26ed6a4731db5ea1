version: 2
scenario: lease-granted-again-while-it-expires
about: |
  A client revokes a lease and grants a new one with the same ID. Both entries are still on their way to the
  followers when the old lease expires on the leader. Its expiry must not end the new lease.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 2}}], via: [n1], expect: ok}
  - {at: 2900ms, link: n1 <-> others, delay: 300ms, for: 1s}
  - {at: 3100ms, ctl: lease revoke 7, via: [n1], expect: ok}
  - {at: 3150ms, calls: [{LeaseGrant: {ID: 7, TTL: 60}}], via: [n1], expect: ok}
  - {at: 6s, ctl: lease timetolive 7, expect: {contains: TTL(60s)}}
until: 7s
