version: 2
scenario: avoid-join-waits-for-version
on: sim:etcd
about: Add and start one member at a time.
members: [n1, n2, n3]
leader: n1
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n4.peer}"}
  - {link: "n1, n2, n3 -> n4", delay: 100ms, for: 2s}
  - {start: n4}
  - {when: joined(n4), within: 20s}
  - {ctl: "member add n5 --peer-urls=${n5.peer}", expect: ok}
  - {start: n5}
  - {when: joined(n4) and joined(n5), within: 20s}
