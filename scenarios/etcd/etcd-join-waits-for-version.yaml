version: 1
scenario: etcd-join-waits-for-version
about: |
  Two added members start together, and neither ever joins. Each listens for its peers, and asks the other for its
  version before it answers requests. That request has no timeout.
members: [n1, n2, n3]
leader: n1
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n4.peer}"}
  - {after: 100ms, ctl: "member add n5 --peer-urls=${n5.peer}"}
  - {link: "n1, n2, n3 -> n4, n5", delay: 100ms, for: 2s}   # both listen before either has the list of members
  - {start: {member: n4, peer: "10.0.0.4:2380"}}   # with a list of members that has n5
  - {start: n5}
  - {when: joined(n4) and joined(n5), within: 20s}
