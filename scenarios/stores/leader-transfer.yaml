version: 2
scenario: stores-leader-transfer
about: |
  Leadership is transferred to each member under load, and then to one that is cut off. Does a former leader serve stale
  reads, and do writes resume after a transfer that cannot succeed? It runs on etcd, and on any store whose driver has
  `transfer`.
members: [n1, n2, n3]
load: {clients: 4, mix: {put: 1, get: 2}, rate: 12/s, keys: {count: 1}, timeout: 1s}
probe: {put: 500ms}
timeline:
  - {at: 1s, transfer: n1}
  - {after: 2s, transfer: n2}
  - {after: 2s, transfer: n3}
  - {after: 2s, partition: {isolate: n1}, for: 4s, until-recovered: true, as: cut}
  - {transfer: n1}
  - {after: cut.end + 2s}
expect:
  - {during: 0s .. cut, elections: ">= 1"}   # otherwise no transfer has taken effect
