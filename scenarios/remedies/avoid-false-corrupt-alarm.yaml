version: 2
scenario: avoid-false-corrupt-alarm
on: sim:etcd
about: Keep one key that is never deleted.
members: [n1, n2, n3]
leader: n1
flags: {compaction-batch-limit: 1, corrupt-check-time: 200ms}
timeline:
  - {at: 0s, calls: [{Put: {key: kept}}, {Put: {key: a, value: x}, times: 40, at-once: 20}, {DeleteRange: {key: a}}, {Put: {key: a, value: x}}, {DeleteRange: {key: a}}]}
  - {disk: {member: n2, slow: 20ms}, for: 2s}
  - {compact: newest}
  - {after: 3s, ctl: put b 1}
settle: 8s
