version: 2
scenario: stores-unheard-promotion
about: |
  A learner is promoted while it is cut off. The leader crashes as the learner returns, so the quorum needs the vote of
  a member that considers itself a learner. The driver needs `promote`.
members: [n1, n2, n3]
learners: [n4]
load:
  - {name: once, clients: 2, mix: {put: 1}, rate: 6/s, keys: {count: 100000}, timeout: 1s}
  - {name: register, clients: 3, mix: {put: 1, get: 2}, rate: 5/s, keys: {count: 1}, timeout: 1s}
probe: {put: 1s}
timeline:
  - {at: 1s, link: other-members <-> n4, hang: true, as: cut}
  - {at: 1s, ctl: "member promote ${n4.id}"}
  - {after: 200ms, power-off: leader, for: 2s, until-recovered: true, as: down}
  - {power-off: n4, for: 10ms}
  - {heal: cut}
  - {after: down.end + 1s}
reaches:
  - {at: down, when: voters == 4}
  - {after: down, before: down.end, when: election(n1) or election(n2) or election(n3) or election(n4)}
