version: 2
scenario: etcd-txn-skips-permissions
on: sim:etcd
about: |
  A user who may only write a key reads it through a transaction: with a range in a nested transaction, or with the
  prev_kv of a put.
members: [n1]
flags: {bcrypt-cost: 4}
vary: {way: [nested, prev-kv]}
timeline:
  - at: 0s
    calls:
      - {Put: {key: a, value: x}}
      - {UserAdd: {name: root, password: pw}}
      - {UserGrantRole: {user: root, role: root}}
      - {RoleAdd: {name: writer}}
      - {RoleGrantPermission: {name: writer, perm: {permType: WRITE, key: a}}}
      - {UserAdd: {name: app, password: pw}}
      - {UserGrantRole: {user: app, role: writer}}
      - 300ms
      - {AuthEnable: {}}
  - if: way == nested
    optional: true
    calls: [{Txn: {success: [{request_txn: {success: [{request_range: {key: a}}]}}]}, user: "app:pw"}]
  - if: way == prev-kv
    optional: true
    calls: [{Txn: {success: [{request_put: {key: a, value: y, prev_kv: true}}]}, user: "app:pw"}]
  - {calls: [{AuthDisable: {}, user: "root:pw"}]}
