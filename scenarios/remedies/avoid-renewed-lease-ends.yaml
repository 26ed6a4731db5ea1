version: 2
scenario: avoid-renewed-lease-ends
on: sim:etcd
about: Once the others have replaced a leader whose disk stalls, kill it before the disk recovers.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, calls: [{LeaseGrant: {ID: 7, TTL: 4}}, {Put: {key: a, value: leased, lease: 7}}]}
  - {every: 500ms, via: n2, calls: [{LeaseKeepAlive: {ID: 7}}, 400ms]}
  - {at: 1s, disk: {member: n1, stall: true}, for: 8s}
  - {ctl: put b 1, via: n1}
  - {at: 8s, crash: n1, for: 2s}
  - {at: 10s, ctl: get a, via: n2}
until: 15s
