version: 2
scenario: renewal-behind-unapplied-entries
about: |
  The leader is still deleting keys when a follower has already applied a grant and a revocation behind them. Renewals
  that reach the leader then must find the first lease, and must not find the second.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
timeline:
  - {at: 0s, repeat: {times: 100, steps: [{ctl: "put k${round} x"}]}}
  - {at: 1s, calls: {LeaseGrant: {ID: 7, TTL: 60}}, expect: ok}
  - {at: 2s, cpu: {member: n1, slow: 10ms}, for: 3s}
  - {at: 2s, ctl: del k --prefix, via: [n2], expect: {stdout: "100\n"}}
  - {calls: [{LeaseGrant: {ID: 8, TTL: 60}}, {LeaseRevoke: {ID: 7}}], via: [n2], expect: ok, as: changed}
  - {after: changed, ctl: lease keep-alive --once 7, via: [n2], expect: {error: lease not found}}
  - {after: changed, ctl: lease keep-alive --once 8, via: [n2], expect: ok}
until: 6s
