version: 2
scenario: failed-sync
about: |
  An fsync of the leader's WAL fails once. The unsynced pages are lost, and the next fsync would
  succeed without them, so the member stops at the first failure and reports it. The others elect a
  leader, and the member returns with the data that its disk really has.
members: [n1, n2, n3]
leader: n1
probe: {put: 100ms, get: 500ms}
timeline:
  - {at: 2s, disk: {member: n1, fail: {op: sync, count: 1}}}
  - exit: n1
    within: 2s
    as: gone
    expect:
      exit: 1
      log: {quorated: stopping before anything else is acknowledged, etcd: [failed to save, input/output error]}
  - {when: leader != none and leader != n1, within: 5s}
  - {after: gone + 6s, start: n1}
until: 16s
expect:
  - {during: 0s .. 1.5s, writes: must}
  - {during: gone + 6s .. 16s, writes: must}
