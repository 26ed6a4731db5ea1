version: 2
scenario: etcd-proxy-keeps-open-ended-range
on: sim:etcd
about: |
  The gRPC proxy caches a range without an upper end as if it were empty, so no put drops it from the cache. A
  serializable read of that range then misses a put that the same proxy has acknowledged.
members: [n1]
apps:
  proxy: {tool: grpc-proxy}
load:
  - endpoints: proxy
    keys: 1
    requests:
      - {at: 1400ms, random-range: 108}   # get load-1/1 --from-key --consistency=s
      - {at: 1500ms, put: 1}
      - {at: 1600ms, random-range: 108}
until: 2s
