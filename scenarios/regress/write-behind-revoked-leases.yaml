version: 2
scenario: write-behind-revoked-leases
about: |
  A slow follower deletes one key of a revoked lease in a turn. A put that waits there behind 600 such keys is late, but
  the cluster has not stalled.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 4}
optional-flags: [max-turn-keys]
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 1, TTL: 60}}, {LeaseGrant: {ID: 2, TTL: 60}}]}
  - {at: 100ms, repeat: {times: 300, steps: [{ctl: 'put a${round} x --lease 1'}, {ctl: 'put b${round} x --lease 2'}]}}
  - {at: 6s, cpu: {member: n3, slow: 2ms}, for: 2s}
  - {at: 6s, calls: [{LeaseRevoke: {ID: 1}}, {LeaseRevoke: {ID: 2}}], via: n1}
  - {at: 6040ms, ctl: put color blue, via: n3, expect: ok}
until: 8s
