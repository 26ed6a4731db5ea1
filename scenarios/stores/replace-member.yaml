version: 2
scenario: stores-replace-member
about: |
  A fourth member joins under load, and an initial member is removed. Then another one is killed, so that the store
  needs the new member for its quorum. It runs on etcd, and on any store whose driver has `add` and `remove`.
members: [n1, n2, n3]
load: {clients: 2, mix: {put: 1, get: 1}, rate: 4/s, keys: {count: 3}, timeout: 2s}
probe: {put: 1s}
timeline:
  - {at: 2s, ctl: "member add n4 --peer-urls=http://10.0.0.4:2380"}
  - {start: n4}
  - {after: 8s, ctl: "member remove ${n3.id}"}
  - {after: 2s, crash: n2, for: 1s, until-recovered: true, as: crashed}
  - {after: crashed.end + 2s}
