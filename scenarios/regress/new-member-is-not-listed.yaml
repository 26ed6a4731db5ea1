version: 2
scenario: new-member-is-not-listed
about: |
  A new member starts when its cluster has no quorum. The cluster is then restored from a backup that is older than the
  `member add`. The new member has to exit with advice, instead of waiting forever.
members: [n1, n2]
timeline:
  - {at: 0s, ctl: snapshot save b.db, host: vault, via: n1, expect: ok}
  - {ctl: "member add n3 --peer-urls=${n3.peer} --learner", expect: ok}
  - {at: 1s, crash: n2}
  - {at: 4s, start: n3}
  - {at: 6s, crash: n1}
  - {host: vault, expect: ok, ctl: "snapshot restore b.db --name n1 --data-dir r --initial-advertise-peer-urls ${n1.peer}
      --initial-cluster n1=${n1.peer},n2=${n2.peer}"}
  - {host: vault, expect: ok, ctl: "snapshot restore b.db --name n2 --data-dir s --initial-advertise-peer-urls ${n2.peer}
      --initial-cluster n1=${n1.peer},n2=${n2.peer}"}
  - {start: {member: n1, dir: vault, data: r}}
  - {start: {member: n2, dir: vault, data: s}}
  - {exit: n3, within: 15s, expect: {exit: 1}}
