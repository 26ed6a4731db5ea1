version: 2
scenario: zookeeper-empty-epoch-file
on: sim:store
about: |
  A ZooKeeper server has stored the leader's snapshot, and is killed before it writes the new epoch into
  `currentEpoch.tmp`. It can never start again, because it tries to read the epoch from that empty file.
members: [n1, n2, n3]
boot: cold
timeline:
  - {at: 0s, start: [n1, n2]}
  - {when: leader != none, within: 15s}
  - {after: 200ms, ctl: put a 1, expect: ok}
  - {start: n3}
  - {crash: {member: n3, op: write, file: currentEpoch, nth: 2}, for: 1s}
  - {after: 2s}
