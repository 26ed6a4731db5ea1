version: 2
scenario: old-member-at-the-address-of-a-new-one
about: |
  A restored cluster adds n1 and n2 again, but n1 starts with its old data. n2 gets the old cluster's member list from
  n1, and cannot join. The recovery phase has to stop n1, as an operator would.
members: [n1, n2, n3]
flags: {strict-reconfig-check: false}
timeline:
  - {at: 500ms, ctl: snapshot save b.db, host: n3, via: n3, expect: ok}
  - {at: 1s, power-off: [n1, n2]}
  - {crash: n3}
  - ctl: >-
      snapshot restore b.db --name=n3 --data-dir=restored --initial-cluster-token=restored
      --initial-advertise-peer-urls=${n3.peer} --initial-cluster=n3=${n3.peer}
    host: n3
    expect: ok
  - {at: 2s, start: {member: n3, data: restored}, expect: {lost: 0}}
  - {at: 5s, ctl: "member add n1 --peer-urls=${n1.peer} --learner", via: n3, expect: ok}
  - {start: n1}
  - {at: 6s, ctl: "member add n2 --peer-urls=${n2.peer}", via: n3, expect: ok}
  - {start: {member: n2, dir: empty}}
until: 8s
