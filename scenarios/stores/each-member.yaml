version: 2
scenario: stores-each-member
about: |
  Each member in turn is killed, and stays down until the other two serve writes and reads. It finds a member that the
  store cannot do without, also if the driver has no `status`. It runs on etcd and on any store.
members: [n1, n2, n3]
load: {clients: 2, mix: {put: 1, get: 1}, rate: 4/s, keys: {count: 3}, timeout: 2s}
probe: {put: 1s, get: 1s}
timeline:
  - {at: 2s, crash: n1, for: 1s, until-recovered: true, as: first}
  - {after: first.end + 2s, crash: n2, for: 1s, until-recovered: true, as: second}
  - {after: second.end + 2s, crash: n3, for: 1s, until-recovered: true, as: third}
  - {after: third.end + 4s}
