version: 2
scenario: hunt-etcdctl-operations
on: sim:etcd
about: |
  Operators inspect, defragment, back up and mirror a cluster with etcdctl over TLS, move its leader and mistype
  commands, while members crash, pause and are partitioned.
members: 3
flags: {pre-vote: true}
tls: true
load: [{clients: 1, mix: {put: 8, delete: 2}, keys: 4, rate: 10/s open, timeout: 1s}]
apps:
  monitor: {tool: etcdctl, instances: 2, commands: [status, misuse]}
  operator: {tool: etcdctl, commands: [maintenance, snapshot, compaction]}
  mirror: {tool: etcdctl, commands: make-mirror}
  keys: {tool: etcdctl, commands: [put, del, txn]}
nemesis:
  crash: {mean-every: 6s, for: 10ms..2s, hits: members, kinds: [once, call]}
  pause: {mean-every: 8s, for: 100ms..3s, hits: members}
  partition: {mean-every: 8s, for: 100ms..3s}
until: 6s
avoid: known-bugs
gc: rare
