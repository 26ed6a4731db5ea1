version: 2
scenario: etcd-failed-fsync-trusted
on: sim:etcd
about: |
  An fsync of the WAL fails, and etcd exits. Linux marks the pages clean and keeps them in its cache, so the restarted
  member reads the entries and appends further ones. After a power failure the WAL has a hole, and etcd drops all
  entries after it, although their fsyncs have succeeded.
members: [n1]
load: {clients: 1, mix: {put: 1}, values: 10KiB, rate: 10/s}
timeline:
  - {at: 500ms, disk: {member: n1, fail: {op: sync, file: wal}}}
  - {exit: n1, within: 5s}
  - {after: 100ms, start: n1}
  - {after: 4s, power-off: n1, for: 100ms}
until: 9s
