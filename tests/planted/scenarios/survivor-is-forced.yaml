version: 2
scenario: survivor-is-forced
about: |
  Two of three voters and a learner are gone, and the survivor is started with --force-new-cluster. It has to be the
  only member afterwards.
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, ctl: "member add n4 --peer-urls=${n4.peer} --learner"}
  - {at: 2s, crash: [n1, n2, n3]}
  - {at: 3s, start: {member: n1, flags: {force-new-cluster: true}}}
until: 8s
