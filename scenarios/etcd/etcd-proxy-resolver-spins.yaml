version: 2
scenario: etcd-proxy-resolver-spins
on: sim:etcd
about: |
  A gRPC proxy watches its resolver prefix. The member restarts after a compaction, so the watch cannot resume. The proxy
  then reads from the closed channel of that watch in an endless loop.
members: [n1]
apps:
  proxy: {tool: grpc-proxy, options: resolver}
timeline:
  - {at: 500ms, calls: [{Put: {key: a}, times: 5}, {Compact: {revision: 6}}]}
  - {crash: n1, for: 10ms}
until: 3s
