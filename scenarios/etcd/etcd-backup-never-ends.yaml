version: 1
scenario: etcd-backup-never-ends
about: |
  A read of the database fails during a backup. The member ignores that error, takes it for the end of the file, and
  sends empty parts as fast as it can, because the size that it has announced is never reached.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 500ms, disk: {member: n1, fail: {op: read, count: 1}}, for: 500ms}
  - {at: 600ms, ctl: snapshot save backup.db, host: vault}
