version: 2
scenario: replaced-leader-renews-no-lease
about: |
  The leader hands over to another member, and receives nothing any more. A lease is revoked through the new
  leader. The old one does not know that it was replaced, and must not renew the lease.
members: [n1, n2, n3]
leader: n1
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 60}}], via: [n1], expect: ok}
  - {at: 2000ms, ctl: lease keep-alive --once 7, via: [n1], expect: ok}
  - {at: 2050ms, partition: others -> n1, for: 3s}
  - {at: 2050ms, transfer: n2}
  - {at: 2150ms, ctl: lease revoke 7, via: [n2], expect: ok}
  - {at: 2250ms, ctl: lease keep-alive --once 7, via: [n1]}
until: 10s
