version: 1
scenario: auth-revision-after-a-database
about: |
  A database of etcd with a user and a role is restored. The revision of users and roles is that of
  the backup, as in etcd. The restore used to raise it for each user, role and grant.
members: [n1]
timeline:
  - {at: 1s, ctl: "user add ann:word", expect: ok}
  - {ctl: role add reader, expect: ok}
  - {ctl: user grant-role ann reader, expect: ok}
  - {ctl: snapshot save b.db --etcd-format, host: vault, expect: ok}
  - {power-off: n1}
  - {host: vault, ctl: "snapshot restore b.db --name n1 --initial-cluster n1=${n1.peer} --initial-advertise-peer-urls ${n1.peer}", expect: ok}
  - {start: {member: n1, dir: vault, data: n1.etcd}}
  - {after: 3s, ctl: auth status, expect: {contains: "AuthRevision: 4"}}
until: 8s
