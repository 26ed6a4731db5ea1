version: 2
scenario: refused-revocations-of-an-expired-lease
about: |
  A user without any permission keeps asking to revoke a lease, so the leader's log always ends with such a request.
  Each is refused. The lease has to expire all the same.
members: [n1, n2, n3]
leader: n1
flags: {auth-strict: true, bcrypt-cost: 4}
timeline:
  - {at: 1s, ctl: "user add root:secret", expect: ok}
  - {ctl: user grant-role root root, expect: ok}
  - {ctl: "user add bob:pw", expect: ok}
  - {calls: [{LeaseGrant: {ID: 7, TTL: 3}}, {Put: {key: lock, value: x, lease: 7}}], expect: ok}
  - {ctl: auth enable, expect: ok}
  - {link: n1 <-> others, delay: 40ms, for: 7s}
  - {at: 2000ms, repeat: &bob {times: 18, steps: [{ctl: "lease revoke 7 --user bob:pw", via: [n1], optional: true}]}}
  - {at: 2050ms, repeat: *bob}
  - {at: 2100ms, repeat: *bob}
  - {at: 2150ms, repeat: *bob}
  - {at: 2200ms, repeat: *bob}
  - {at: 6s, ctl: "lease timetolive 7 --user root:secret", expect: {contains: expired}}
