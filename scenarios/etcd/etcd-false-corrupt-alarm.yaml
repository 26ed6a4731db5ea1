version: 2
scenario: etcd-false-corrupt-alarm
on: sim:etcd
about: |
  A healthy member raises CORRUPT and refuses writes. If no key is left, its hash includes the revisions that a
  compaction is still deleting, so the periodic check gets different hashes for the same revision.
members: [n1, n2, n3]
leader: n1
flags: {compaction-batch-limit: 1, corrupt-check-time: 200ms}
timeline:
  - {at: 0s, calls: [{Put: {key: a, value: x}, times: 40, at-once: 20}, {DeleteRange: {key: a}}, {Put: {key: a, value: x}}, {DeleteRange: {key: a}}]}
  - {disk: {member: n2, slow: 20ms}, for: 2s}
  - {compact: newest}
  - {after: 3s, ctl: put b 1, optional: true}
settle: 8s
