version: 2
scenario: authentication-under-load
about: |
  Authentication is enabled and disabled while unauthenticated clients write and leaders change. Each change
  takes effect in log order: no unauthenticated write succeeds after the entry that enables authentication.
members: [n1, n2, n3]
leader: n1
flags: {bcrypt-cost: 4}
load: {clients: 8, mix: {put: 3, get: 2}, keys: {count: 10}, rate: 200/s}
timeline:
  - {at: 1s, ctl: user add root:secret, expect: ok}
  - {ctl: role add root, expect: ok}
  - {ctl: user grant-role root root, expect: ok}
  - {at: 3s, ctl: auth enable, expect: ok}
  - {at: 4s, ctl: --user=root:secret auth disable, expect: ok}
  - {at: 5s, ctl: auth enable, expect: ok}
  - {at: 6s, transfer: n2, expect: ok}
  - {at: 7s, ctl: --user=root:secret auth disable, expect: ok}
  - {at: 9s, ctl: auth enable, expect: ok}
  - {at: 10s, crash: leader, for: 1s}
  - {at: 14s, ctl: --user=root:secret auth disable, expect: ok}
until: 17s
expect:
  - {at: end, voters: 3, quorum: 2, ops-ok: ">= 300"}
