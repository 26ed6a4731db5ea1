version: 2
scenario: etcd-paused-leader-renews-lease
on: sim:etcd
about: |
  The leader is paused and cut off. A new leader revokes a lease, and the old one renews it when it
  resumes. Like etcd issue 15247, but the fix for that issue does not prevent it.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: {LeaseGrant: {ID: 7, TTL: 60}}}
  - {at: 100ms, via: n1, calls: [5s, {LeaseKeepAlive: {ID: 7}}, 1500ms]}
  - {at: 500ms, pause: n1, for: 5s}
  - {at: 500ms, partition: {isolate: n1}, keep: clients, for: 6s}
  - {at: 4s, via: n2, calls: {LeaseRevoke: {ID: 7}}}
