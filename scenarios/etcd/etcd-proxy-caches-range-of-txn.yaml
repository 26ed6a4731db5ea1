version: 2
scenario: etcd-proxy-caches-range-of-txn
on: sim:etcd
about: |
  The gRPC proxy caches the response to a range within a transaction, whose header has only a revision. It then gives
  that response to a serializable read of the same key.
members: [n1]
apps:
  proxy: {tool: grpc-proxy}
load:
  - endpoints: proxy
    keys: 1
    requests:
      - {at: 1400ms, get-serializable: 1}
      - {at: 1410ms, put: 1}
      - {at: 1420ms, txn: 1}   # its comparison fails, so it reads the key
      - {at: 1520ms, get-serializable: 1}
until: 2s
