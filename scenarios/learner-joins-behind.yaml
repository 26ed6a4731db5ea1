version: 2
scenario: learner-joins-behind
about: |
  One of three voters fails while a new learner catches up over a slow link. A learner does not
  count towards the quorum, so the other two voters continue, however far the learner is behind.
members: [n1, n2, n3]
leader: n1
load:
  - {clients: 4, mix: {put: 1}, rate: 100/s, values: 4KiB, endpoints: [n1]}
  - {clients: 1, mix: {put: 1}, rate: 4/s open, session: fresh, endpoints: [n1, n2]}
timeline:
  - {at: 8s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", expect: ok, as: added}
  - {link: other-members <-> n4, rate: 50KiB/s}
  - {start: n4, as: joined}
  - {after: joined + 2s, crash: n3, as: crashed}
until: 25s
expect:
  - {during: 0s .. 8s, writes: must}
  - {during: crashed + 500ms .. 25s, writes: must}
  - {at: end, voters: 3, quorum: 2}
