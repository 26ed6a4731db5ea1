version: 2
scenario: hunt-grpc-proxy-requests
on: sim:etcd
about: |
  Requests with random fields go through etcd's gRPC proxy, which translates each of them into a call of the client
  library and caches the responses to reads. The proxy crashes now and then.
members: 1
apps:
  proxy: {tool: grpc-proxy}
load:
  - {clients: 2, endpoints: proxy, keys: 4, rate: 100/s open, timeout: 2s,
     mix: {put: 6, lease: 1, random-range: 10, random-put: 6, random-delete: 3, random-txn: 10, random-compact: 1}}
nemesis:
  crash: {mean-every: 3s, for: 10ms..300ms, hits: proxy, kinds: [once, loop]}
until: 4s
avoid: known-bugs
gc: rare
