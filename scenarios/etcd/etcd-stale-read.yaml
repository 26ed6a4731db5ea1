version: 2
scenario: etcd-stale-read
on: sim:etcd
about: |
  A follower repeats its request for a read index, with the same ID. The leader later takes an old heartbeat response
  for the confirmation of a newer read, and serves that read although another leader has overwritten the key. etcd issue
  20418, fixed in 3.4.42 and 3.5.28.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a old, via: n1}
  - {at: 300ms, via: n1, calls: [4200ms, {Range: {key: a}}]}   # connects now, reads when n1 has resumed
  - {at: 500ms, link: n1 -> n2, hang: true, for: 900ms}
  - {at: 510ms, ctl: get a, via: n2}
  - {at: 750ms, link: n2 -> n1, delay: 3800ms, for: 5s}   # the repeated request and the response come after the read
  - {at: 1600ms, pause: n1, for: 2850ms}
  - {at: 1600ms, link: n1 <-> n3, hang: true, for: 5s}
  - {at: 1600ms, link: n1 -> n2, hang: true, for: 5s}
  - {at: 3700ms, ctl: put a new, via: n3}
