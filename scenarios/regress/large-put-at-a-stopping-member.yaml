version: 2
scenario: large-put-at-a-stopping-member
about: |
  The last bytes of a put arrive just after the member was told to stop. The put exceeds the quota and has no user, so
  its refusal waited for a ReadIndex exchange. A member that stops makes none, and the client got no response.
members: [n1, n2, n3]
leader: n1
flags: {quota-backend-bytes: 16384, bcrypt-cost: 4, self-check: true}
optional-flags: [self-check]
timeline:
  - {at: 1s, ctl: "user add root:p", expect: ok}
  - {ctl: auth enable, expect: ok}
  - {at: 2s, link: n3 -> n2, rate: 200kB/s, for: 2s}
  - {at: 3s, calls: {Put: {key: a, value: {text: x, bytes: 20000}}}, host: n3, via: n2, expect: {error: server stopped}}
  - {at: 3080ms, stop: n2}
