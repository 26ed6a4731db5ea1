version: 2
scenario: etcd-compaction-at-zero-alarms
on: sim:etcd
about: |
  After a compaction at revision 0, the periodic check raises CORRUPT on a healthy cluster. The members remember the
  hash of that compaction, and return it when revision 0 means the newest one. A restarted follower has forgotten it.
members: [n1, n2, n3]
leader: n1
flags: {corrupt-check-time: 500ms}
timeline:
  - {at: 0s, ctl: compaction 0 --physical}
  - {at: 300ms, crash: n3, for: 100ms}
until: 2s
settle: 5s
