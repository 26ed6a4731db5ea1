version: 2
scenario: etcd-forced-cluster-keeps-learner
on: sim:etcd
about: |
  --force-new-cluster removes the voters of the last snapshot, and the members that were added after it. A learner of
  that snapshot stays in the new cluster.
members: [n1]
flags: {snapshot-count: 5}
timeline:
  - {at: 0s, ctl: "member add n2 --learner --peer-urls=${n2.peer}"}
  - {calls: [{Put: {key: a, value: x}, times: 10}], via: n1}
  - {after: 500ms, crash: n1}
  - {start: {member: n1, flags: {force-new-cluster: true}}}
  - {after: 3s, ctl: member list, via: n1}
