version: 2
scenario: new-member-meets-a-lagging-one
about: |
  In a forced or restored cluster, a new member dialled a follower that had not yet applied its addition. The follower
  refused it as a member of the cluster before, and it exited with the advice to restore a backup.
members: [n1, lost]
flags: {max-learners: 2}
optional-flags: [max-learners]
timeline:
  - {at: 1s, crash: [n1, lost]}
  - {start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: 0}}
  - {at: 4s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", expect: ok}
  - {start: n2}
  - {when: joined(n2), within: 5s}
  - {at: 7s, partition: n1 <-> n2, keep: clients, for: 4s}
  - {at: 7.1s, ctl: "member add n3 --peer-urls=${n3.peer} --learner", via: n1, expect: ok}
  - {link: n1 <-> n3, delay: 300ms, for: 4s}
  - {start: n3}
  - {when: joined(n3), within: 15s}
until: 25s
