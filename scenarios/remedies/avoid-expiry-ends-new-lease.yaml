version: 2
scenario: avoid-expiry-ends-new-lease
on: sim:etcd
about: Never use the ID of a lease again.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, via: n1, calls: {LeaseGrant: {ID: 7, TTL: 2}}}
  - {at: 1s, link: n1 -> others, delay: 400ms, for: 2s}
  - {at: 1400ms, link: others -> n1, delay: 400ms, for: 2s}
  - {at: 1850ms, via: n1, calls: {LeaseRevoke: {ID: 7}}}
  - {at: 1900ms, via: n1, calls: {Put: {key: b, value: x}}}
  - {at: 1950ms, via: n1, calls: {LeaseGrant: {ID: 8, TTL: 60}}}
  - {at: 4s, calls: {Put: {key: a, value: leased, lease: 8}}, expect: ok}
