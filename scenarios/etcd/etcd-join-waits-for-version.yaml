version: 2
scenario: etcd-join-waits-for-version
on: sim:etcd
about: |
  Two added members start together, and neither ever joins. Each listens for its peers, and asks the other for its
  version before it serves requests. That request has no timeout.
members: [n1, n2, n3]
leader: n1
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n4.peer}"}
  - {after: 100ms, ctl: "member add n5 --peer-urls=${n5.peer}"}
  - {link: "n1, n2, n3 -> n4, n5", delay: 100ms, for: 2s}   # both listen before either has the list of members
  - start:
      member: n4   # its `member add` has printed a list without n5
      flags: {initial-cluster: "n1=${n1.peer},n2=${n2.peer},n3=${n3.peer},n4=${n4.peer},n5=${n5.peer}"}
  - {start: n5}
  - {when: joined(n4) and joined(n5), within: 20s}
