version: 2
scenario: etcd-restore-keeps-old-members
on: sim:etcd
about: |
  A backup is restored as a new cluster. Its database still has the member of the old cluster, which etcd 3.6 would
  count as a voter. Only the simulator reads the database. etcd pull request 20995 removes such members.
members: [n1]
timeline:
  - {at: 0s, ctl: snapshot save backup.db, host: n1, expect: ok}
  - {crash: n1}
  - host: n1
    ctl: >-
      snapshot restore backup.db --name n1 --data-dir restored --initial-cluster-token restored
      --initial-advertise-peer-urls ${n1.peer} --initial-cluster n1=${n1.peer}
    expect: ok
  - {start: {member: n1, data: restored}}
audit: full
until: 3s
