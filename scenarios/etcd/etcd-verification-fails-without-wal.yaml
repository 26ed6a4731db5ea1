version: 2
scenario: etcd-verification-fails-without-wal
on: sim:etcd
about: |
  An added member creates its database, and cannot reach its peers. With ETCD_VERIFY it then verifies its files, and
  reports the missing WAL instead of the reason for which it could not join.
members: [n1, n2, n3]
leader: n1
configuration: [verify]
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: "member add n4 --learner --peer-urls=${n4.peer}", expect: ok}
  - {crash: [n1, n2, n3], for: 500ms}
  - {start: n4}
until: 1s
