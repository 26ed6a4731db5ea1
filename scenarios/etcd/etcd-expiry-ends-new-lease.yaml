version: 2
scenario: etcd-expiry-ends-new-lease
on: sim:etcd
about: |
  A client revokes a lease and grants a new one with the same ID. The old lease expires on the leader before these
  entries are committed, and its revocation ends the new lease. 3.4.23 and 3.5.16 do this.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, via: n1, calls: {LeaseGrant: {ID: 7, TTL: 2}}}
  - {at: 1s, link: n1 -> others, delay: 400ms, for: 2s}
  - {at: 1400ms, link: others -> n1, delay: 400ms, for: 2s}
  - {at: 1850ms, via: n1, calls: {LeaseRevoke: {ID: 7}}}
  - {at: 1900ms, via: n1, calls: {Put: {key: b, value: x}}}   # its revision shows which of the two came first
  - {at: 1950ms, via: n1, calls: {LeaseGrant: {ID: 7, TTL: 60}}}
  - {at: 4s, calls: {Put: {key: a, value: leased, lease: 7}}, optional: true}
