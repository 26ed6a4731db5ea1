version: 2
scenario: avoid-stale-read
on: sim:etcd
about: Read in a transaction that also writes, so that it goes through the log.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a old, via: n1}
  - {at: 300ms, via: n1, calls: [4200ms, {Txn: {success: [{request_range: {key: a}}, {request_put: {key: b}}]}}]}
  - {at: 500ms, link: n1 -> n2, hang: true, for: 900ms}
  - {at: 510ms, ctl: get a, via: n2}
  - {at: 750ms, link: n2 -> n1, delay: 3800ms, for: 5s}
  - {at: 1600ms, pause: n1, for: 2850ms}
  - {at: 1600ms, link: n1 <-> n3, hang: true, for: 5s}
  - {at: 1600ms, link: n1 -> n2, hang: true, for: 5s}
  - {at: 3700ms, ctl: put a new, via: n3}
