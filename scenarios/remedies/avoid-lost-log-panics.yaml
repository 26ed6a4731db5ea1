version: 2
scenario: avoid-lost-log-panics
on: sim:etcd
about: Remove a member that has lost its data, and add an empty one.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 100ms, ctl: put a 1}
  - {at: 500ms, crash: n3}
  - {ctl: "member remove ${n3.id}", expect: ok}
  - {after: 500ms, ctl: "member add n4 --peer-urls=${n4.peer}", expect: ok}
  - {start: n4}
  - {when: joined(n4), within: 20s}
