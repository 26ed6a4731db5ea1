version: 2
scenario: hunt-grpc-proxy
on: sim:etcd
about: |
  Clients read, write, and use leases and locks through etcd's gRPC proxy, while the proxy and the members crash, pause
  and are partitioned.
members: 3
flags: {pre-vote: true}
apps:
  proxy: {tool: grpc-proxy, options: [none, ordering]}
  ctl: {tool: etcdctl, endpoints: proxy}
load:
  - {clients: 3, endpoints: proxy, keys: 4, rate: 30/s open, timeout: 2s,
     mix: {put: 20, get: 10, get-serializable: 15, delete: 4, list: 3, lease: 2, lock: 2}}
nemesis:
  crash: {mean-every: 4s, for: 10ms..2s, hits: [members, proxy], kinds: [once, loop, call]}
  pause: {mean-every: 8s, for: 100ms..3s}
  partition: {mean-every: 6s, for: 100ms..3s}
until: 7s
avoid: known-bugs
gc: rare
