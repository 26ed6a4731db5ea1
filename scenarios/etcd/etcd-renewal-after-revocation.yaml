version: 2
scenario: etcd-renewal-after-revocation
on: sim:etcd
about: |
  A follower has acknowledged the revocation of a lease, and the leader has not applied it yet, because it is
  defragmenting. Since 3.7.0 the leader renews a lease that it still has without waiting for such entries.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: {LeaseGrant: {ID: 7, TTL: 60}}}
  - {at: 500ms, disk: {member: n1, slow: 100ms}, for: 3s}
  - {via: n1, calls: {Defragment: {}}}
  - {at: 700ms, via: n2, calls: {LeaseRevoke: {ID: 7}}}
  - {via: n1, calls: [{LeaseKeepAlive: {ID: 7}}, 3s]}
