version: 2
scenario: hunt-lease
on: sim:etcd
about: |
  One fault while a lease with several keys is revoked or expires.
vary:
  end:
    revoked: {ttl: 60, once: 1s..1100ms}
    expired: {ttl: 1, once: 1s..1600ms}
members: 3
flags: {heartbeat-interval: 60, election-timeout: 300}
configuration: random
load: mixed-writes
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: "${ttl}"}}, {LeaseGrant: {ID: 8, TTL: 600}}]}
  - {calls: [{Put: {key: a, lease: 7}}, {Put: {key: b, lease: 7}}, {Put: {key: c, lease: 7}}, {Put: {key: c, lease: 8}}]}
  - {at: 1s, pause: {member: all, in: "lease.(*lessor).Revoke", within: 1s}, for: 1us, as: revocation}
  - {if: end == revoked, at: 1s, calls: {LeaseRevoke: {ID: 7}, timeout: 1s}}
  - {at: 2s}
nemesis:
  failpoints: {once: "${once}", chance: 4%, for: 10ms..500ms}
reaches:
  - {at: failpoint}
  - {at: revocation}
avoid: known-bugs
audit: one-voter
gc: rare
