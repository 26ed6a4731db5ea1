version: 2
scenario: etcd-compactor-before-start
on: sim:etcd
about: |
  A member panics if its start takes longer than the retention of automatic compaction. The compactor runs
  before the server has started. Here the start waits for the hash of a paused peer.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 5}   # a member learns its peers from a snapshot before it starts
timeline:
  - {at: 0s, ctl: put a 1}
  - {at: 500ms, pause: n2, for: 5s}
  - restart:
      member: n3
      flags: {auto-compaction-retention: 1s, initial-corrupt-check: true}
  - {at: 6s, ctl: put a 2, via: n1}
