version: 2
scenario: etcd-failed-defragmentation-leaves-file
on: sim:etcd
about: |
  The disk is full while a defragmentation copies the database. The member closes the copy before it asks for its path,
  which is empty by then. So it removes nothing, and the copy keeps the space that was left.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 100ms, pause: {member: n1, in: backend.defragdb}, for: 10ms, as: copying}
  - {at: 100ms, calls: {Defragment: {}}}
  - {after: copying, disk: {member: n1, fail: {op: write, file: db.tmp, error: no-space}}, for: 100ms}
  - {after: 500ms, relay-part: check}
