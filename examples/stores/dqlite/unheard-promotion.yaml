version: 2
scenario: dqlite-unheard-promotion
on: sim:store
about: |
  dqlite elects no leader although three of four voters are up. n4 is promoted while it is down, and the leader crashes
  before n4 returns. n4 still considers itself a standby, and refuses its vote.
members: [n1, n2, n3]
learners: [n4]
probe: {put: 2s}
timeline:
  - {at: 500ms, crash: n4}
  - {ctl: "member promote ${n4.id}", expect: ok}
  - {after: 100ms, crash: leader}
  - {start: n4}
until: 45s
