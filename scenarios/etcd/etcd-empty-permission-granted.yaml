version: 2
scenario: etcd-empty-permission-granted
on: sim:etcd
about: |
  A role is granted a permission whose range ends before it begins. Newer releases reject it.
members: [n1]
timeline:
  - {at: 0s, ctl: role add app}
  - {calls: [{RoleGrantPermission: {name: app, perm: {key: b, range_end: a}}}], optional: true}
