version: 1
scenario: etcd-stale-read
about: |
  A follower repeats its request for a read index, with the same ID. The leader later takes an old
  answer to a heartbeat for the confirmation of a newer read, and serves that read although another
  leader has overwritten the key. etcd issue 20418, fixed in 3.4.42 and 3.5.28.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 0s, ctl: put a old, via: n1}
  - {at: 400ms, via: n1, calls: [5s, {Range: {key: a}}]}   # connects now, reads when n1 has resumed
  - {at: 500ms, link: n1 -> n2, hang: true, for: 650ms}
  - {at: 510ms, ctl: get a, via: n2}
  - {at: 650ms, link: n2 -> n1, hang: true, for: 4850ms}   # holds the repeated request and the answer
  - {at: 1250ms, pause: n1, for: 4150ms}
  - {at: 1250ms, link: n1 <-> n3, hang: true, for: 5s}
  - {at: 1250ms, link: n1 -> n2, hang: true, for: 5s}
  - {at: 4500ms, ctl: put a new, via: n3}
until: 7s
