version: 2
scenario: etcd-verification-fails-after-crash
on: sim:etcd
about: |
  etcd does not write its WAL when only the commit index changes, so after a crash the database can be ahead of it. A
  member whose next start fails verifies its files, and then reports its own assertion instead of the error.
members: [n1, n2]
leader: n1
configuration: [verify]
timeline:
  - {at: 0s, crash: [n1, n2]}
  - {disk: {member: n1, fail: {op: remove}}, for: 500ms}
  - {start: n1}
until: 1s
