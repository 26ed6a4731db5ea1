version: 2
scenario: raft-forced-cluster
about: |
  All members are lost except one, whose log has a snapshot, later membership changes and an uncommitted tail. It is
  forced to form a cluster of its own, gets a new member, and restarts.
members: [n1, n2, n3]
learners: [n4]
leader: n1
boot: quick
flags: {heartbeat-interval: 30, election-timeout: 150, snapshot-count: 12, strict-reconfig-check: false}
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 5}, via: n1, expect: ok}
  - {ctl: "member remove ${n4.id}", via: n1, expect: ok}
  - {ctl: "member add n5 --learner --peer-urls=${n5.peer}", via: n1, expect: ok}
  - {ctl: put b 1, via: n1, expect: ok}
  - {after: 100ms, crash: [n2, n3]}
  - {calls: {Put: {key: c}, times: 3, at-once: 3, timeout: 50ms}, via: n1}
  - {crash: n1, as: lost}
  - {after: 10ms, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: ">= 0"}}
  - {when: joined(n1), within: 10s, ctl: "member add n6 --learner --peer-urls=${n6.peer}", via: n1}
  - {start: n6}
  - {after: 1s, ctl: put d 1, via: n1}
  - {after: 200ms, crash: n1, for: 10ms}
reaches:
  - {before: lost, when: 'printed(n1, "saved snapshot")', optional: if-hidden}
  - {when: 'printed(n1, "discarding uncommitted WAL entries")', optional: if-hidden}
  - rejoin(n6)
until: 4s
