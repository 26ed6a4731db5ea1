version: 2
scenario: learner-only-survivor
about: |
  The only voter is lost, and a learner with all the data survives. It serves serializable reads,
  so the data can be copied, but no other requests: it cannot be promoted without a leader.
members: [n1]
timeline:
  - {at: 1s, ctl: put color blue, expect: ok}
  - {at: 2s, ctl: "member add n2 --learner --peer-urls=${n2.peer}", expect: ok}
  - {at: 3s, start: n2}
  - {when: applied(n2) == commit(n1), within: 5s}
  - {at: 10s, power-off: n1}
  - {at: 12s, ctl: get color, via: n2, expect: {error: rpc not supported for learner}}
  - {at: 13s, ctl: get color --consistency=s, via: n2, expect: {stdout: "color\nblue\n"}}
  - {at: 14s, ctl: "member promote ${n2.id}", via: n2, expect: {error: rpc not supported for learner}}
until: 20s
expect:
  - {at: end, leader: none, voters: 1, quorum: 1, roles: {n2: learner}}
