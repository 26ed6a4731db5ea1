version: 2
scenario: lease-beside-a-paused-follower
about: |
  A follower is paused. The leader still has a quorum, so a lease ends in time.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, pause: n3, for: 12s}
  - {at: 2s, ctl: lease grant 2, via: n1, as: grant}
  - {at: 10s, ctl: "lease timetolive ${grant.lease}", via: n1}
until: 14s
