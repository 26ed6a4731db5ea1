version: 2
scenario: learner-promote
about: |
  The safe way from one member to two: the new member joins as a learner, which does not count
  towards the quorum, and is promoted once it has caught up. Writes never wait for it.
members: [n1]
load: {clients: 1, mix: {put: 1, get: 1}, rate: 4/s open, session: fresh, endpoints: [n1]}
timeline:
  - {at: 1s, ctl: "member add n2 --learner --peer-urls=${n2.peer}", expect: ok}
  - {at: 2s, ctl: "member promote ${n2.id}", via: n1,
     expect: {error: can only promote a learner member which is in sync with leader, outcome: refused}}
  - {at: 5s, start: n2}
  - {when: role(n2) == learner and applied(n2) > commit(n1) - 2, within: 5s}
  - {at: 12s, ctl: put a 1, via: n2, expect: {error: rpc not supported for learner}}
  - {at: 13s, ctl: "member promote ${n2.id}", via: n1, expect: ok, as: promoted}
  - {after: 3s, ctl: put a 1, via: n2, expect: ok}
until: 20s
expect:
  - {during: 0s .. promoted, writes: must, linearizable-reads: must}
  - {during: promoted + 2s .. 20s, writes: must}
  - {at: end, voters: 2, quorum: 2}
