version: 2
scenario: stores-contended-registers
about: |
  Eight clients write and read the same keys at one member, without pauses or faults. It finds races in batches, caches
  and shared buffers. A slow fsync lets more requests meet. It runs on etcd and on any store.
vary:
  case:
    one-key: {keys: 1, gets: 3, sync: 1200us, until: 200ms}
    slow-fsync: {keys: 3, gets: 1, sync: 1ms..20ms, until: 800ms}
members: [n1, n2, n3]
machines: {sync: "${sync}"}
load:
  {clients: 8, mix: {put: 1, get: "${gets}"}, keys: {count: "${keys}"}, values: 10B..200B, endpoints: n1, timeout: 2s}
until: "${until}"
