version: 2
scenario: hunt-etcdctl
on: sim:etcd
about: |
  The etcdctl beside etcd reads, writes, keeps leases alive and takes locks, with a learner among its endpoints, while
  members and clients crash, pause and are partitioned.
members: 3
flags: {pre-vote: true}
learners: [n4]
apps:
  keys: {tool: etcdctl, commands: [put, get, del, txn]}
  sessions: {tool: etcdctl, instances: 2, commands: [lease, lock]}
  any: {tool: etcdctl}
nemesis:
  crash: {mean-every: 4s, for: 10ms..3s, kinds: [once, loop, call]}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..4s}
until: 8s
avoid: known-bugs
gc: rare
