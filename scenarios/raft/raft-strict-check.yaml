version: 2
scenario: raft-strict-check
about: |
  A voter is added but not started. With etcd's strict check, the cluster has to refuse each change after which its
  started members would be no quorum, and allow the removal that undoes the mistake.
members: [n1, n2]
learners: [n3]
leader: n1
flags: {heartbeat-interval: 50, election-timeout: 250, strict-reconfig-check: true}
timeline:
  - {at: 0s, ctl: "member add n4 --peer-urls=${n4.peer}", via: n1}
  - {after: 100ms, ctl: "member add n5 --peer-urls=${n5.peer}", via: n1, optional: true}
  - {after: 100ms, ctl: "member promote ${n3.id}", via: n1}
  - {after: 100ms, ctl: "member remove ${n2.id}", via: n1, as: undo}
  - {after: 100ms, ctl: "member remove ${n4.id}", via: n1}
reaches:
  - {when: 'printed(n1, "rejecting member")', optional: if-hidden}
  - {before: undo, when: voters == 3}
  - {after: undo, when: voters == 2}
until: 2s
