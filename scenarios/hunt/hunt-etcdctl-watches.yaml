version: 2
scenario: hunt-etcdctl-watches
on: sim:etcd
about: |
  Watches of etcdctl resume on other members, again and again, while keys change and the history is compacted.
members: 3
flags: {pre-vote: true}
load: [{clients: 2, mix: {put: 8, delete: 2, txn: 2, clear: 1}, keys: 4, rate: 15/s open, timeout: 1s}]
apps:
  watcher: {tool: etcdctl, instances: 4, commands: watch}
  writer: {tool: etcdctl, commands: [put, del, compaction]}
nemesis:
  crash: {mean-every: 2s, for: 10ms..1s, hits: members, kinds: [once, loop, call]}
  pause: {mean-every: 8s, for: 100ms..2s}
  partition: {mean-every: 8s, for: 100ms..3s}
  link: {mean-every: 4s, for: 100ms..2s, delay: 100ms, reset: 20%}
until: 8s
avoid: known-bugs
gc: rare
