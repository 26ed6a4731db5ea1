version: 2
scenario: keys-of-a-lease-during-a-deletion
about: |
  A member deletes a range in several turns, and another one has already acknowledged the deletion. The first must not
  list the remaining keys of the range as keys of their lease.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
timeline:
  - {at: 1s, calls: {LeaseGrant: {ID: 7, TTL: 600}}, expect: ok}
  - {repeat: {times: 60, steps: [{ctl: "put k${round} x --lease=7"}]}}
  - {at: 5s, cpu: {member: n1, slow: 2ms}, for: 3s}
  - {at: 6s, ctl: del k --prefix, via: [n2], expect: ok}
  - {ctl: lease timetolive 7 --keys, via: [n1], expect: {contains: "attached keys([])"}}
