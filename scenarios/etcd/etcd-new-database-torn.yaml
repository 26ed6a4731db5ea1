version: 2
scenario: etcd-new-database-torn
on: sim:etcd
about: |
  bbolt creates a database under its final name, with one write of four pages. A power failure before the fsync
  leaves an invalid file. The member has no data yet, but panics on that file at every later start. Real ext4 leaves a
  file of zeros, which few seeds give. So this scenario forces a torn write, as the reporter of etcd's issue 16596 did.
members: [n1, n2, n3]
boot: cold
timeline:
  - {at: 0s, disk: {member: n3, tear: 100%}}
  - {at: 0s, power-off: {member: n3, op: sync, file: db}, for: 100ms}
  - {at: 100ms, start: all}
  - {at: 4s, ctl: put color blue, via: n1, expect: ok}
