version: 2
scenario: avoid-second-voter-waits
on: sim:etcd
about: Add the member with --learner, and promote it when it runs.
members: [n1]
load: {endpoints: [n1], mix: {put: 1}, rate: 2/s}
timeline:
  - {at: 1s, ctl: "member add n2 --learner --peer-urls=${n2.peer}", expect: ok}
  - {start: n2}
  - {when: joined(n2), within: 20s}
  - {after: 1s, ctl: "member promote ${n2.id}", expect: ok}
  - {after: 2s}
expect:
  - {at: end, served: 100%}
