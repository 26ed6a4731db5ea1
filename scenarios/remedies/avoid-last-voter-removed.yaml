version: 2
scenario: avoid-last-voter-removed
on: sim:etcd
about: Leave --strict-reconfig-check on.
members: [n1]
flags: {strict-reconfig-check: true}
timeline:
  - {at: 0s, ctl: put a 1}
  - {ctl: "member remove ${n1.id}", optional: true}
  - {after: 500ms, ctl: put a 2, expect: ok}
