version: 2
scenario: lease-granted-again-before-its-checkpoint
about: |
  A client revokes a lease and grants a new one with the same ID. Both entries are still on their way to the
  followers when a checkpoint of the old lease is due. The next leader must not give the new lease the 5 s that
  were left of the old one.
members: [n1, n2, n3]
leader: n1
flags: {experimental-enable-lease-checkpoint: true, election-timeout: 5000, heartbeat-interval: 1000}
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 305}}], via: [n1], expect: ok}
  - {at: 300s, link: n1 <-> others, delay: 500ms, for: 3s}
  - {at: 300800ms, ctl: lease revoke 7, via: [n1], expect: ok}
  - {at: 300850ms, calls: [{LeaseGrant: {ID: 7, TTL: 600}}], via: [n1], expect: ok}
  - {at: 304s, transfer: n2}
  - {at: 320s, ctl: lease timetolive 7, expect: {contains: TTL(600s)}}
