version: 2
scenario: hunt-grpc-proxy-watches
on: sim:etcd
about: |
  Clients watch the same keys from different revisions through etcd's gRPC proxy, which coalesces their watches, while
  the proxy and the members crash, pause and are partitioned.
members: 3
flags: {pre-vote: true}
apps:
  proxy: {tool: grpc-proxy}
  watcher: {tool: etcdctl, instances: 3, commands: watch, endpoints: proxy}
load:
  - {clients: 2, mix: {put: 8, delete: 2, txn: 2, clear: 1}, keys: 4, rate: 15/s open, timeout: 1s}
  - {clients: 3, endpoints: proxy, mix: {put: 2, watch: 1}, keys: 4, rate: 10/s open, timeout: 1s}
  - {name: cache, hold: watch, clients: 2, endpoints: proxy}
nemesis:
  crash: {mean-every: 3s, for: 10ms..2s, hits: [members, proxy], kinds: [once, loop, call]}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..3s}
until: 7s
avoid: known-bugs
gc: rare
