version: 2
scenario: etcd-wal-repair-hides-disk-error
on: sim:etcd
about: |
  A power failure tears a large record of the WAL. At the next start etcd copies the file before it repairs it, and the
  disk has no room for that copy. The member exits with "unexpected EOF", and only a warning names the full disk.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 100ms, disk: {member: n1, tear: 100%, slow: 30ms}, for: 200ms}
  - {at: 100ms, calls: {Put: {key: torn, value: {bytes: 100000}}, times: 8, at-once: 8, timeout: 200ms}}
  - {at: 110ms, power-off: {member: n1, op: sync, file: wal, within: 500ms}, for: 400ms, optional: true}
  - {at: 500ms, disk: {member: n1, full: 4KiB}, for: 500ms, optional: true}
until: 1s
