version: 2
scenario: stores-contended-swaps
about: |
  Eight clients compete with compare-and-swap, without pauses or faults. It finds races between requests in one server,
  such as a lost update. It runs on etcd, and on any store whose driver has `cas`.
vary:
  case:
    one-key: {keys: 1, puts: 1, via: [n1]}
    new-keys: {keys: 40, puts: 0, via: [n1]}
    all-members: {keys: 2, puts: 1, via: [n1, n2, n3]}
members: [n1, n2, n3]
load:
  {clients: 8, mix: {txn: 5, get: 2, put: "${puts}"}, keys: {count: "${keys}"}, endpoints: "${via}", timeout: 2s}
until: 300ms
