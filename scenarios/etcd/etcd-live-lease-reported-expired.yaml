version: 2
scenario: etcd-live-lease-reported-expired
on: sim:etcd
about: |
  A restarted former leader reports a live lease as expired. It is back before its followers notice, and does not know
  yet that its grant was committed. A follower still forwards LeaseTimeToLive to it, and the client gets the TTL -1.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}], via: n1, as: granted}
  - {after: granted, crash: n1, for: 50ms}
  - {after: granted + 300ms, calls: [{LeaseTimeToLive: {ID: 7}}], via: n2}
  - {at: 6s, calls: [{LeaseTimeToLive: {ID: 7}}], via: n2}
