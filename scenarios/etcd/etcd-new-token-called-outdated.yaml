version: 2
scenario: etcd-new-token-called-outdated
on: sim:etcd
about: |
  A client adds a role, authenticates at the leader, and at once writes through a follower that lags. The follower
  reads the revision of its users and roles before it waits for the token, so the write carries an old one.
members: [n1, n2, n3]
leader: n1
flags: {bcrypt-cost: 4}
timeline:
  - {at: 0s, calls: [{UserAdd: {name: root, password: secret}}, {UserGrantRole: {user: root, role: root}}, {AuthEnable: {}}]}
  - {at: 1s, partition: {isolate: n3}, keep: clients, for: 200ms}
  - {at: 1010ms, calls: [{RoleAdd: {name: app}, user: "root:secret"}], via: n1}
  - {calls: [{Put: {key: a}, user: "root:secret"}], via: [n3, n1], optional: true}
