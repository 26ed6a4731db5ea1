version: 2
scenario: etcd-proxy-cache-refilled
on: sim:etcd
about: |
  The gRPC proxy drops a key from its cache before it passes a put on, and not afterwards. A read during the put caches
  the old value, and serializable reads get that value until the next write.
members: [n1]
apps:
  proxy: {tool: grpc-proxy}
load:
  - endpoints: proxy
    clients: 2
    keys: 1
    requests:
      - {at: 1400ms, client: 1, put: 1}
      - {at: 1700ms, client: 1, put: 1}
      - {at: 1750ms, client: 2, get-serializable: 1}
      - {at: 1760ms, client: 2, get-serializable: 1}   # twice, because some of these ask for a past revision
      - {at: 2500ms, client: 2, get-serializable: 1}
      - {at: 2600ms, client: 2, get-serializable: 1}
timeline:
  - {at: 1600ms, disk: {member: n1, slow: 100ms}, for: 300ms}   # the second put takes that long
until: 3s
