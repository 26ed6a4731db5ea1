version: 2
scenario: avoid-forced-cluster-drops-entry
on: sim:etcd
about: Restore a backup of the survivor instead of forcing it.
members: [n1, n2]
leader: n1
timeline:
  - {at: 0s, ctl: put a 1, via: n1}
  - {after: 500ms, power-off: n2}
  - {ctl: snapshot save b.db, host: vault, via: n1, expect: ok}
  - {power-off: n1}
  - host: vault
    ctl: "snapshot restore b.db --name n1 --data-dir n1.etcd --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}"
  - {start: {member: n1, dir: vault, data: n1.etcd}}
  - {when: leader == n1, within: 10s}
  - {after: 500ms, ctl: "member add n3 --peer-urls=${n3.peer} --learner", via: n1}
  - {start: n3}
  - {when: joined(n3), within: 15s}
  - {after: 500ms, ctl: get a, via: n1}
  - {ctl: get a --consistency=s, via: n3, expect: {stdout: "a\n1\n"}}
