version: 2
scenario: follower-forwards
about: |
  A follower serves all requests: it forwards writes and member changes to the leader, and asks it for
  the index that a linearizable read must reach. If the leader is gone, the client gets an error in time.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, ctl: put x 1, via: n2, expect: {stdout: "OK\n", took: "<= 100ms"}}
  - {ctl: get x, via: n3, expect: {stdout: "x\n1\n", took: "<= 100ms"}}
  - {ctl: "member add n4 --peer-urls=${n4.peer}", via: n3, expect: ok}
  - {ctl: "member remove ${n4.id}", via: n2, expect: ok}
  - {at: 5s, partition: [[n1], [n2], [n3]], keep: clients, for: 14s, as: cut}
  - {after: cut + 50ms, ctl: put x 2, via: n2, expect: {error: [context deadline exceeded, request timed out], outcome: unknown, took: "<= 8s"}}
  - {after: cut + 6s, ctl: put x 3, via: n3, expect: {error: [context deadline exceeded, request timed out], took: "<= 8s"}}
  - {after: cut.end + 5s, ctl: put x 4, via: n3, expect: ok}
  - {ctl: get x, via: n2, expect: {stdout: "x\n4\n"}}
until: 27s
expect:
  - {at: end, voters: 3}
