version: 2
scenario: etcd-former-leader-describes-lease
on: sim:etcd
about: |
  A restarted former leader serves LeaseTimeToLive, which a follower still forwards to it. The client gets the TTL
  9223372036, and the keys lack an acknowledged one.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 600}}], via: n2}
  - {at: 1s, calls: [{Put: {key: a, value: x, lease: 7}}], via: n2, as: put}
  - {after: put, crash: n1, for: 50ms}
  - {after: put + 300ms, calls: [{LeaseTimeToLive: {ID: 7, keys: true}}], via: n2}
