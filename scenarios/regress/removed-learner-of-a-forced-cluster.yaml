version: 2
scenario: removed-learner-of-a-forced-cluster
about: |
  A learner of a forced cluster was removed while it was cut off. It then ignored the refusals of the leader forever:
  in such a cluster a member goes on while it has a leader, and a learner never gives up the one that it knows.
members: [n1, lost]
timeline:
  - {at: 1s, crash: [n1, lost]}
  - {start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: 0}}
  - {at: 4s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", expect: ok}
  - {start: n2}
  - {at: 7s, partition: {isolate: n2}, for: 4s, as: cut}
  - {at: 10s, ctl: "member remove ${n2.id}", via: n1, expect: ok}
  - {after: cut.end, exit: n2, within: 5s, expect: {exit: 0, log: permanently removed}}
until: 20s
