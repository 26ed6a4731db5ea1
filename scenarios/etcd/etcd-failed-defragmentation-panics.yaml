version: 2
scenario: etcd-failed-defragmentation-panics
on: sim:etcd
about: |
  The disk refuses the temporary file of a defragmentation. The member returns an error and continues without a
  transaction of its backend, so the next write dereferences a nil pointer.
members: 1
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 500ms, disk: {member: n1, fail: {op: open, count: 1, error: no-space}}, for: 500ms}
  - {at: 600ms, calls: [{Defragment: {}}], optional: true}
  - {at: 1500ms, ctl: put b 1}
until: 2s
