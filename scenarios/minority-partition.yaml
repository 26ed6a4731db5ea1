version: 2
scenario: minority-partition
about: |
  A network partition separates the leader and one follower from the other three members. Clients
  still reach both sides. The larger side elects a leader and serves; the smaller side serves only
  serializable reads. After the partition heals, all members have the writes of the larger side.
members: [n1, n2, n3, n4, n5]
leader: n1
load: {clients: 4, rate: 50/s, mix: {put: 1, get: 2, get-serializable: 1}}
timeline:
  - {at: 1s, ctl: put x before, expect: ok}
  - {at: 2s, partition: [[n1, n2], [n3, n4, n5]], keep: clients, for: 15s, as: cut}
  - {after: cut + 5s, ctl: put x majority, via: n3, expect: ok}
  - {after: cut + 5s, ctl: put x minority, via: n1, expect: {error: [context deadline exceeded, request timed out], outcome: unknown}}
  - {after: cut + 6s, ctl: get x, via: n2, expect: {error: [context deadline exceeded, request timed out]}}
  - {after: cut + 6s, ctl: get x --consistency=s, via: n2, expect: {stdout: "x\nbefore\n"}}
  - {after: cut.end + 4s, ctl: get x, via: n1, expect: {stdout: "x\nmajority\n"}}
until: 25s
expect:
  - {at: end, voters: 5, quorum: 3, ops-ok: ">= 100", keys: {x: majority}}
