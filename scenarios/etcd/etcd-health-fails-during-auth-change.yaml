version: 2
scenario: etcd-health-fails-during-auth-change
on: sim:etcd
about: |
  A health check reads a key with a token of root that it takes at its start. If the member then enables authentication,
  or changes a user or role, it denies its own read and reports that it is not healthy.
members: [n1]
flags: {bcrypt-cost: 4}
load: {clients: 4, rate: 200/s open, mix: {random-gateway: 1}}
avoid: [keys-only, watch-filters, odd-gateway-watches]
timeline:
  - {at: 0s, calls: [{UserAdd: {name: root, password: secret}}, {UserGrantRole: {user: root, role: root}}, {AuthEnable: {}}]}
  - {every: 10ms, calls: [{RoleAdd: {name: a}, user: "root:secret"}, {RoleDelete: {role: a}, user: "root:secret"}]}
until: 300ms
