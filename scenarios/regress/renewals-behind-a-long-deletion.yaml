version: 2
scenario: renewals-behind-a-long-deletion
about: |
  The members need several seconds for a deletion, and the end of a lease waits behind it. Clients that renew other
  leases of 2 s in time must keep them.
members: [n1, n2, n3]
leader: n1
flags: {max-turn-keys: 1}
optional-flags: [max-turn-keys]
load: {name: service, hold: lease, ttl: 2s, clients: 3}
timeline:
  - {at: 0s, repeat: {times: 100, steps: [{ctl: "put k${round} x"}]}}
  - {at: 1s, calls: {LeaseGrant: {ID: 7, TTL: 2}}, expect: ok}
  - {at: 3s, cpu: {member: all, slow: 40ms}, for: 5s}
  - {at: 3s, ctl: del k --prefix, expect: {stdout: "100\n"}}
until: 9s
expect:
  - {at: end, losses: {service: 0}}
