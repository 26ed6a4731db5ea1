version: 2
scenario: etcd-join-asks-stale-member
on: sim:etcd
about: |
  A learner has started but received no entries. A new voter asks it first for the member list, finds that list
  outdated, and exits without asking the others. The learner needs a leader, and the quorum needs that voter.
members: {n3: {peer: 10.0.0.9:2380, client: 10.0.0.9:2379}}   # peers are asked in the order of their URLs
flags: {strict-reconfig-check: false}
timeline:
  - {at: 0s, ctl: "member add n1 --learner --peer-urls=${n1.peer}", expect: ok}
  - {link: n3 -> n1, messages: [append, snapshot], loss: 100%, for: 12s}
  - {start: n1}
  - {after: 500ms, ctl: "member add n2 --peer-urls=${n2.peer}", via: n3, expect: ok}
  - {after: 4s, start: n2}
until: 13s
