version: 2
scenario: large-put-beside-auth-disable
about: |
  A put that exceeds the quota arrives without a user, just after a request that disables authentication. The member
  left its refusal to the log, where it was permitted by then, so it passed the quota.
members: [n1, n2, n3]
leader: n1
flags: {quota-backend-bytes: 16384, bcrypt-cost: 4}
timeline:
  - {at: 1s, ctl: "user add root:p", expect: ok}
  - {ctl: auth enable, expect: ok}
  - {at: 3s, link: "n1 -> n2, n3", delay: 300ms, for: 2s}
  - {at: 3s, ctl: "--user root:p auth disable", via: n1, expect: ok}
  - {at: 3750ms, calls: {Put: {key: a, value: {text: x, bytes: 20000}}}, via: [n1], expect: {error: database space exceeded}}
  - {at: 6s, ctl: put b 1, expect: ok}
