version: 2
scenario: etcd-backup-never-ends
on: sim:etcd
needs: {platform: sim:etcd}
about: |
  A read of the database fails during a backup. The Snapshot RPC discards that error. It then sends empty chunks in an
  endless loop, because the number of bytes sent never reaches the size of the database.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 500ms, disk: {member: n1, fail: {op: read, count: 1}}, for: 500ms}
  - {at: 600ms, ctl: snapshot save backup.db, host: vault}
