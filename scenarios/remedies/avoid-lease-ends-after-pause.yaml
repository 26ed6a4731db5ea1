version: 2
scenario: avoid-lease-ends-after-pause
on: sim:etcd
about: Kill a frozen leader instead of resuming it, once the others have elected a new one.
members: [n1, n2, n3]
leader: n1
timeline:
  - at: 0s
    calls:
      - {LeaseGrant: {TTL: 4}, times: 16}
      - LeaseGrant: {ID: 7, TTL: 4}
      - Put: {key: a, value: leased, lease: 7}
  - {every: 1s, via: n2, calls: [{LeaseKeepAlive: {ID: 7}}, 900ms]}
  - {at: 1500ms, pause: n1}
  - {at: 1500ms, partition: {isolate: n1}, for: 6s}
  - {at: 6500ms, crash: n1, for: 100ms}
  - {at: 15s, ctl: get a, via: n2}
until: 20s
