version: 2
scenario: late-renewal-at-a-follower
about: |
  A follower forwards the renewal of a lease that has expired, but whose end is not committed yet. The leader
  dropped the question, and the client got its response only when the follower asked again, half a second later.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, calls: {LeaseGrant: {ID: 7, TTL: 2}}, via: [n1], expect: ok}
  - {at: 3200ms, ctl: lease keep-alive --once 7, via: [n2], expect: {error: lease not found, took: 50ms..300ms}}
