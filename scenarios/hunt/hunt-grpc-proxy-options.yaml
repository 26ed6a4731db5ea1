version: 2
scenario: hunt-grpc-proxy-options
on: sim:etcd
about: |
  Two gRPC proxies serve TLS, with a namespace, leased keys or a resolver. etcdctl uses them for keys, watches, leases,
  locks, elections and maintenance, while the history is compacted and the proxies and members fail.
members: 3
flags: {pre-vote: true}
tls: true
apps:
  proxy: {tool: grpc-proxy, instances: 2, options: [resolver, namespace, leasing]}
  keys: {tool: etcdctl, instances: 2, commands: [put, get, del, txn], endpoints: proxy}
  any: {tool: etcdctl, instances: 2, endpoints: proxy}
  operator: {tool: etcdctl, commands: [status, maintenance, snapshot, compaction], endpoints: proxy}
nemesis:
  crash: {mean-every: 5s, for: 10ms..2s, hits: [members, proxy], kinds: [once, call]}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..3s}
until: 6s
avoid: known-bugs
gc: rare
