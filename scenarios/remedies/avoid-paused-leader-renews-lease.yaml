version: 2
scenario: avoid-paused-leader-renews-lease
on: sim:etcd
about: Kill a frozen leader instead of resuming it, once the others have elected a new one.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: {LeaseGrant: {ID: 7, TTL: 60}}}
  - {at: 100ms, via: n1, calls: [5s, {LeaseKeepAlive: {ID: 7}}, 1500ms]}
  - {at: 500ms, pause: n1}
  - {at: 500ms, partition: {isolate: n1}, keep: clients, for: 6s}
  - {at: 4s, via: n2, calls: {LeaseRevoke: {ID: 7}}}
  - {at: 5500ms, crash: n1, for: 100ms}
