version: 2
scenario: hunt-etcdctl-locks
on: sim:etcd
about: |
  Processes of etcdctl compete for a lock and in an election, and lose their sessions, while they and the members
  crash, pause and are partitioned.
members: 3
flags: {pre-vote: true}
apps:
  locker: {tool: etcdctl, instances: 3, commands: lock}
  elector: {tool: etcdctl, instances: 2, commands: elect}
nemesis:
  crash: {mean-every: 4s, for: 10ms..3s, kinds: [once, loop, call]}
  pause: {mean-every: 4s, for: 100ms..6s}
  partition: {mean-every: 5s, for: 100ms..6s}
until: 10s
gc: rare
