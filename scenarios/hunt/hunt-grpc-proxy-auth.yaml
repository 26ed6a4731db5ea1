version: 2
scenario: hunt-grpc-proxy-auth
on: sim:etcd
about: |
  etcdctl works with a password, through etcd's gRPC proxy and directly. Signed tokens expire, users and roles change,
  and authentication is turned off and on, while watches, keep-alives and locks run and the proxy and the members fail.
members: 3
flags: {pre-vote: true, auth-token: "jwt,sign-method=HS256,priv-key=/etc/hosts,ttl=2s", bcrypt-cost: 4}
apps:
  proxy: {tool: grpc-proxy}
  admin: {tool: etcdctl, running: 0, user: "root:secret", commands: auth, endpoints: proxy}
  proxied: {tool: etcdctl, running: 0, instances: 2, user: "ann:secret", endpoints: proxy,
            commands: [put, get, del, txn, lease, watch, lock]}
  direct: {tool: etcdctl, running: 0, instances: 2, user: "ann:secret", commands: [put, watch, lock, status, maintenance]}
  anonymous: {tool: etcdctl, running: 0, commands: [get, watch], endpoints: proxy}
timeline:
  - at: 0s
    calls:   # without timeouts, a call that a fault loses would keep the applications from starting
      - {UserAdd: {name: root, password: secret}, timeout: 300ms}
      - {UserGrantRole: {user: root, role: root}, timeout: 300ms}
      - {UserAdd: {name: ann, password: secret}, timeout: 300ms}
      - {RoleAdd: {name: ann}, timeout: 300ms}
      - {RoleGrantPermission: {name: ann, perm: {permType: READWRITE, key: load-, range_end: load.}}, timeout: 300ms}
      - {RoleGrantPermission: {name: ann, perm: {permType: READWRITE, key: etcdctl-, range_end: etcdctl.}}, timeout: 300ms}
      - {UserGrantRole: {user: ann, role: ann}, timeout: 300ms}
      - {AuthEnable: {}, timeout: 300ms}
  - {start: [admin, proxied, direct, anonymous]}
nemesis:
  crash: {mean-every: 4s, for: 10ms..2s, hits: [members, proxy], kinds: [once, call]}
  pause: {mean-every: 10s, for: 100ms..3s}
reaches:
  - printed(all, "enabled authentication")
until: 7s
avoid: known-bugs
gc: rare
