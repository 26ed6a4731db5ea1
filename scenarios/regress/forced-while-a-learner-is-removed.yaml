version: 2
scenario: forced-while-a-learner-is-removed
about: |
  The only voter has written the removal of its learner, but not that it is committed. With --force-new-cluster it
  needs no further entry to be alone, but it still lists the learner until it has been elected.
members: [n1]
machines: {sync: 40ms}
timeline:
  - {at: 1s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", expect: ok}
  - {at: 2s, ctl: "member remove ${n2.id}", via: n1}
  - {at: 2003ms, crash: n1}
  - {at: 3s, start: {member: n1, flags: {force-new-cluster: true}}}
until: 5s
