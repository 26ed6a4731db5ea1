version: 2
scenario: old-copy-after-a-forced-cluster
about: |
  A member was added again to a forced cluster, and a random step started it with a copy from the old cluster. The
  disk budget allowed that, so it formed a quorum of the old cluster with a member that lacked a committed entry.
from: {seed: 1}
members: [n1, n2, n3]
leader: n1
timeline:
  - {at: 1s, save-dir: n2, as: old}
  - {at: 2s, power-off: n3}
  - {at: 3s, ctl: put color blue, via: n1, expect: ok}
  - {at: 4s, power-off: [n1, n2]}
  - {at: 5s, start: {member: n1, flags: {force-new-cluster: true}}, expect: {lost: "<= 1"}}
  - {at: 9s, ctl: "member add n2 --peer-urls=${n2.peer} --learner", via: n1, expect: ok}
  - {at: 10s, partition: {isolate: n1}, for: 6s}
  - {at: 10s, start: {member: n2, dir: old}}
  - {at: 10s, start: n3}
until: 17s
