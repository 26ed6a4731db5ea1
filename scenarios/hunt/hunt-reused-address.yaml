version: 2
scenario: hunt-reused-address
about: |
  While a member is down, the address of one of its peers gets a new owner: a new member, or another cluster. The member
  starts again with its old list of peers, compares hashes with that address and sends it Raft messages.
vary:
  owner: [new-member, other-cluster]
members: [n1, n2, n3, n4]
leader: n1
flags: {heartbeat-interval: 60, election-timeout: 300, strict-reconfig-check: false, snapshot-count: 4,
        experimental-initial-corrupt-check: true, pre-vote: true}
timeline:
  - {at: 0s, calls: {Put: {key: a}, times: 3}}
  - {at: 200ms, stop: n2}
  - {ctl: "member remove ${n4.id}", via: n1, expect: ok}
  - {exit: n4, within: 10s}
  - {if: owner == new-member, ctl: "member add n4 --learner --peer-urls=${n4.peer}", via: n1, expect: ok}
  - {if: owner == new-member, start: {member: n4, dir: empty}}
  - if: owner == other-cluster   # its second member never starts, so no client is served there
    start: {member: n4, dir: empty, flags: {initial-cluster: "n4=${n4.peer},n9=http://10.0.0.9:2380",
                                            initial-cluster-state: new, initial-cluster-token: other}}
  - {after: 1s, link: "n2 <-> n1, n3", reject: true, for: 3s}
  - {start: n2, as: back}
  - {after: 4s, calls: {Put: {key: a}}}
reaches:
  - {after: back, when: role(n2) == pre-candidate}
avoid: known-bugs
gc: rare
