version: 2
scenario: hunt-etcdctl-auth
on: sim:etcd
about: |
  etcdctl works over TLS with a password, and without one, which etcd rejects while authentication is on. Simple tokens
  expire, users and roles change, and authentication is turned off and on, while watches, keep-alives and locks run and
  members fail. A client certificate does not identify a user here.
members: 3
tls: true
flags: {pre-vote: true, auth-token-ttl: 2, bcrypt-cost: 4}
apps:
  admin: {tool: etcdctl, running: 0, user: "root:secret", commands: auth}
  sessions: {tool: etcdctl, running: 0, instances: 2, user: "ann:secret", commands: [watch, lease, lock]}
  keys: {tool: etcdctl, running: 0, user: "ann:secret", commands: [put, get, txn, status]}
  certified: {tool: etcdctl, running: 0}
timeline:
  - at: 0s
    calls:   # without timeouts, a call that a fault loses would keep the applications from starting
      - {UserAdd: {name: root, password: secret}, timeout: 300ms}
      - {UserGrantRole: {user: root, role: root}, timeout: 300ms}
      - {UserAdd: {name: ann, password: secret}, timeout: 300ms}
      - {UserAdd: {name: client, options: {no_password: true}}, timeout: 300ms}
      - {RoleAdd: {name: ann}, timeout: 300ms}
      - {RoleAdd: {name: client}, timeout: 300ms}
      - {RoleGrantPermission: {name: ann, perm: {permType: READWRITE, key: load-, range_end: load.}}, timeout: 300ms}
      - {RoleGrantPermission: {name: ann, perm: {permType: READWRITE, key: etcdctl-, range_end: etcdctl.}}, timeout: 300ms}
      - {RoleGrantPermission: {name: client, perm: {permType: READWRITE, key: load-, range_end: load.}}, timeout: 300ms}
      - {UserGrantRole: {user: ann, role: ann}, timeout: 300ms}
      - {UserGrantRole: {user: client, role: client}, timeout: 300ms}
      - {AuthEnable: {}, timeout: 300ms}
  - {start: [admin, sessions, keys, certified]}
nemesis:
  crash: {mean-every: 4s, for: 10ms..2s, hits: members, kinds: [once, call]}
  pause: {mean-every: 10s, for: 100ms..3s}
  partition: {mean-every: 8s, for: 100ms..3s}
reaches:
  - printed(all, "enabled authentication")
until: 7s
avoid: known-bugs
gc: rare
