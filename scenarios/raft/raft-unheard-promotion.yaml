version: 2
scenario: raft-unheard-promotion
about: |
  The leader is left with only a learner. Later the learner is promoted without hearing of it, and its vote is needed.
members: [n1, n2, n3]
learners: [n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, strict-reconfig-check: false}
probe: {put: 200ms}
timeline:
  - {at: 50ms, partition: [[n1, n4], [n2, n3]], keep: clients, for: 100ms}
  - {at: 60ms, calls: [{Put: {key: a}, wait: false, timeout: 80ms}, {Range: {key: a}, timeout: 80ms}], via: n1}
  - {at: 700ms, transfer: n1}
  - {at: 900ms, crash: n4, for: 100ms}
  - {at: 900ms, ctl: "member promote ${n4.id}", via: n1}
  - {at: 990ms, crash: n1, as: fall}
reaches:
  - {at: fall, when: voters == 4 and not running(n4)}
  - {after: fall, when: vote(n4) and leader != none}
until: 5s
