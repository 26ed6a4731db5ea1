version: 2
scenario: zookeeper-rewritten-snapshot
on: sim:store
about: |
  ZooKeeper loses an acknowledged write, although processes are only killed. n3 catches up by a snapshot, which is its
  only copy of the write. It is elected before the next write, and is killed while it rewrites that file in place. It
  returns with the newest epoch and no data, and wins against n1, which has the write.
members: [n1, n2, n3]
boot: cold
timeline:
  - {at: 0s, start: [n1, n2]}
  - {when: leader != none, within: 15s}
  - {after: 200ms, ctl: put a 1, expect: ok}
  - {after: 200ms, crash: n1}
  - {after: 200ms, start: n3}
  - {when: role(n2) == leader and role(n3) == follower, within: 15s}
  - {after: 200ms, crash: n2, for: 100ms}
  - {crash: {member: n3, op: write, file: snapshot}}
  - {crash: n2}
  - {start: [n1, n3]}
  - {when: role(n1) == leader or role(n3) == leader, within: 15s}
  - {after: 200ms, start: n2}
