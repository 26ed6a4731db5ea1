version: 2
scenario: zookeeper-temporary-snapshot
on: sim:store
about: |
  A ZooKeeper server that is killed while it stores the leader's snapshot can never start again. It loads the temporary
  file, whose zxid has a newer epoch than the one that it has stored.
members: [n1, n2, n3]
boot: cold
timeline:
  - {at: 0s, start: [n1, n2]}
  - {when: leader != none, within: 15s}
  - {after: 200ms, ctl: put a 1, expect: ok}
  - {start: n3}
  - {crash: {member: n3, op: sync, file: snapshot}, for: 1s}
  - {after: 2s}
