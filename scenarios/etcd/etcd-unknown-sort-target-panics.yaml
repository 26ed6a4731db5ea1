version: 2
scenario: etcd-unknown-sort-target-panics
on: sim:etcd
about: |
  A Range request with an unknown sort target makes the member panic. Newer releases reject it.
members: [n1]
timeline:
  - {at: 0s, ctl: put a 1}
  - {calls: [{Range: {key: a, sort_target: 5}}], optional: true}
  - {after: 1s}
