version: 2
scenario: etcd-missing-permission-panics
on: sim:etcd
about: |
  A RoleGrantPermission request without a permission makes each member panic that applies it. Newer releases reject it.
members: [n1]
timeline:
  - {at: 0s, ctl: role add app}
  - {calls: [{RoleGrantPermission: {name: app}}], optional: true}
  - {after: 1s}
