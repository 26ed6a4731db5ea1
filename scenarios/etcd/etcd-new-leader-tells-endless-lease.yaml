version: 2
scenario: etcd-new-leader-tells-endless-lease
on: sim:etcd
about: |
  A member reads the remaining time of a lease while it does not lead, and checks only afterwards whether it leads. If
  it has become the leader in between, the client gets the TTL 9223372036.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}], via: n2}
  - {at: 1s, crash: n1, for: 50ms}
  - {at: 1200ms, pause: {member: n1, in: "lease.(*Lease).Keys"}, for: 4s}
  - {at: 1300ms, calls: [{LeaseTimeToLive: {ID: 7, keys: true}}], via: n2}
  - {at: 4500ms, ctl: "move-leader ${n1.id}", via: leader}
