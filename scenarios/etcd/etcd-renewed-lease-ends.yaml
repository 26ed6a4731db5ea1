version: 2
scenario: etcd-renewed-lease-ends
on: sim:etcd
about: |
  The leader's disk stalls, and the others elect a new leader, which renews a lease. The old leader has
  not heard of the renewals, and revokes the lease when its disk works again. etcd issue 15247, fixed in
  3.4.31 and 3.5.13.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 4}}, {Put: {key: a, value: leased, lease: 7}}]}
  - {every: 500ms, via: n2, calls: [{LeaseKeepAlive: {ID: 7}}, 400ms]}
  - {at: 1s, disk: {member: n1, stall: true}, for: 8s}
  - {ctl: put b 1, via: n1}
  - {at: 10s, ctl: get a, via: n2}
until: 15s
