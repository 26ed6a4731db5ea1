version: 2
scenario: clock-jumps-after-the-first-lease
about: |
  The leader's clock jumps forward just after the first lease was granted. None of the jump may count against
  the lease's remaining time.
members: [n1]
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 5}}], expect: ok}
  - {at: 1050ms, clock: {member: n1, forward: 2s}}
  - {at: 1900ms, ctl: lease timetolive 7, expect: {contains: remaining(4s)}}
until: 3s
