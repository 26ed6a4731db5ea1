version: 2
scenario: unstarted-learner-then-voter
about: |
  A learner that is never started does no harm: writes continue, but it cannot be promoted. Then a
  voter is added and never started, and the cluster stalls: only voters count towards the quorum.
members: [n1]
load: {clients: 1, mix: {put: 1, get: 1}, rate: 4/s open, session: fresh, endpoints: [n1]}
timeline:
  - {at: 1s, ctl: "member add n2 --learner --peer-urls=${n2.peer}", expect: ok}
  - {at: 5s, ctl: "member promote ${n2.id}",
     expect: {error: can only promote a learner member which is in sync with leader}}
  - {at: 6s, ctl: "member remove ${n2.id}", expect: ok}
  - {at: 8s, ctl: "member add n3 --peer-urls=${n3.peer}", expect: ok, as: added}
  - {when: leader == none, within: 5s}
  - {at: 15s, ctl: "member remove ${n3.id}", expect: {error: context deadline exceeded}}
until: 25s
expect:
  - {during: 0s .. 8s, writes: must, linearizable-reads: must}
  - {during: added + 100ms .. 25s, writes: cannot, linearizable-reads: cannot}
  - {at: end, voters: 2, quorum: 2, leader: none}
