version: 2
scenario: replace-add-first
about: |
  A member has failed for good, and its replacement is added before the failed member is removed.
  The strict reconfiguration check refuses that. Without the check there are four voters, only two
  of them running, and the cluster stalls: now the failed member cannot be removed either.
members: [n1, n2, n3]
vary:
  check:
    strict: {on: true, add: {error: "etcdserver: unhealthy cluster", outcome: refused}}
    insist: {on: false, add: ok}
flags: {strict-reconfig-check: "${on}"}
leader: n1
probe: {put: 500ms, get: 500ms, get-serializable: 500ms}
timeline:
  - {at: 1s, power-off: n3}
  - {at: 10s, ctl: "member add n4 --peer-urls=${n4.peer}", expect: "${add}", as: added}
  - {at: 20s, if: check == insist, ctl: "member remove ${n3.id}", expect: {error: context deadline exceeded}}
  - {at: 20s, if: check == strict, ctl: "member remove ${n3.id}", expect: ok}
until: 30s
expect:
  - {during: 6s .. 10s, writes: must}
  - {during: 11s .. 30s, if: check == strict, writes: must}
  - {during: added + 100ms .. 30s, if: check == insist, writes: cannot, linearizable-reads: cannot, serializable-reads: must}
  - {at: end, if: check == strict, voters: 2}
  - {at: end, if: check == insist, voters: 4, quorum: 3, leader: none}
