version: 2
scenario: etcd-hash-at-revision-one
on: sim:etcd
about: |
  Hash returns revision 1 while the member installs a snapshot. It reads the revision without the lock that the
  store holds during its restore.
members: [n1, n2, n3]
leader: n1
flags: {snapshot-count: 15}
timeline:
  - {at: 0s, ctl: put a 1, via: n3}
  - {at: 100ms, partition: {isolate: n3}, keep: clients, for: 600ms}
  - {at: 200ms, calls: [{Put: {key: a, value: x}, times: 40}], via: n1}
  - {at: 600ms, crash: [n1, n2], for: 10ms}   # a restart drops the entries before a snapshot
  - {at: 650ms, link: n1 <-> n3, reset: true}   # drops the messages that the partition has delayed
  - {at: 600ms, pause: {member: n3, in: "mvcc.(*store).restore"}, for: 300ms}
  - {calls: [{Hash: {}}], via: n3}
