version: 2
scenario: removal-known-to-a-learner
about: |
  The leader of a cluster of two voters and a learner removes itself. Only the learner learns that this is
  committed, because both voters lose power before they have written that. They need both votes then, so the
  removed member may not stop when the learner refuses it.
members: [n1, n2]
leader: n1
machines: {tcp-backoff: false}   # `->` stops only one direction
timeline:
  - {at: 1s, ctl: "member add n3 --learner --peer-urls=${n3.peer}", via: n1, expect: ok}
  - {at: 2s, start: n3}
  - {at: 5s, link: n2 -> n1, delay: 300ms..300ms, for: 1400ms}
  - {at: 6s, ctl: "member remove ${n1.id}", via: n1, expect: {contains: removed from cluster}}
  - {at: 6.15s, partition: n1 -> n2, for: 1500ms}
  - {at: 6.2s, disk: {member: n1, stall: true}, for: 600ms}
  - {at: 6.8s, power-off: [n1, n2]}
  - {at: 8s, start: n1}
  - {at: 8s, start: n2}
  - {at: 15s, ctl: put x 1, via: n2, expect: ok}
  - {exit: n1, within: 10s, expect: {exit: 0}}
until: 25s
expect:
  - {at: end, voters: 1, quorum: 1}
